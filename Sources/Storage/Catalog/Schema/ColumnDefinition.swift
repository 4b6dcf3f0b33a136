public import Columnar

/// A column as catalogs and control records carry it.
public struct ColumnDefinition: Sendable, Hashable {
    public var name: String
    public var type: DataType
    /// Of a view's column that shows a varchar(n), a char(n) or an enumeration: pg_type's number and pg_attribute's modifier.
    package var declared: Declared?

    package struct Declared: Sendable, Hashable {
        package let oid: UInt32
        package let modifier: Int32

        package init(oid: UInt32, modifier: Int32) { (self.oid, self.modifier) = (oid, modifier) }
    }

    public init(_ name: String, _ type: DataType) {
        self.name = name
        self.type = type
    }

    public var field: DataType.Field { DataType.Field(name, type) }

    /// The name as DuckDB compares names: without regard to the case of ASCII letters alone.
    public var foldedName: String { Self.folded(name) }
    public static func folded(_ name: String) -> String { TableCatalog.folded(name) }
}
