public import Doorway

/// A relation's number and its columns, the first being number 1.
public struct RelationNumbers: Sendable {
    /// `isDeclared` where the type says more than how values are stored.
    public typealias Column = (name: String, type: DeclaredType, isDeclared: Bool)

    public var oid: UInt32
    public var columns: [Column]

    public init(oid: UInt32, columns: [Column]) {
        self.oid = oid
        self.columns = columns
    }
}

/// A relation of the catalog by schema and name.
public typealias RelationLookup = @Sendable (_ schema: String, _ name: String) -> RelationNumbers?
