/// PARTITION BY RANGE, LIST or HASH (keys)
public struct PartitionBySyntax: Sendable, Hashable {
    /// "range", "list" or "hash"
    public var strategy: String
    /// Each a column or an expression.
    public var keys: [CreateIndex.Key]
    public var position: Int
}

public struct PartitionBoundSyntax: Sendable, Hashable {
    /// Values stay ranges of bytes.
    public enum Kind: Sendable, Hashable {
        case range(from: [Range<Int>], to: [Range<Int>])
        case list([Range<Int>])
        case hash(modulus: Int64, remainder: Int64)
        /// DEFAULT
        case rest
    }
    public var kind: Kind
    /// All of it in the statement.
    public var range: Range<Int>
    public var position: Int
}

/// CREATE TABLE name PARTITION OF parent …
public struct CreatePartition: Sendable, Hashable {
    public var name: ObjectName
    public var ifNotExists: Bool
    public var parent: ObjectName
    public var bound: PartitionBoundSyntax
    public var partitionBy: PartitionBySyntax?
}
