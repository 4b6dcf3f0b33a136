public import Base

/// A dataset's schema and name, and the one string (`DatasetSpec.name`) that stores and engines know it by.
public struct DatasetName: Sendable, Hashable, CustomStringConvertible {
    /// Not a plain dot, which stored names may contain. A message that quotes a key reads "sales"."orders".
    private static let separator = "\".\""

    public var schema: String
    public var name: String

    public init(schema: String, name: String) { (self.schema, self.name) = (schema, name) }

    public init(key: String) {
        (schema, name) = (TableCatalog.publicSchema, key)
        let scalars = key.unicodeScalars
        guard scalars.contains("\""), let range = scalars.firstRange(of: Self.separator.unicodeScalars) else { return }
        (schema, name) = (String(scalars[..<range.lowerBound]), String(scalars[range.upperBound...]))
    }

    public var isPublic: Bool { schema == TableCatalog.publicSchema }
    /// In the schema public, the name itself.
    public var key: String { isPublic ? name : schema + Self.separator + name }
    /// As system tables show it: `orders`, `sales.orders`.
    public var description: String { isPublic ? name : "\(schema).\(name)" }
    /// Qualified and quoted.
    public var sql: String { "\(sqlIdentifier(schema)).\(sqlIdentifier(name))" }

    /// Throws `invalidName`.
    public func check() throws(LeibrixError) {
        try ObjectName.check(name, kind: "dataset")
        guard DatasetName(key: key) != self else { return }
        throw LeibrixError(.invalidName, "a dataset's name cannot contain \(Self.separator)", hint: "Choose another.")
    }
}

extension DatasetSpec {
    public var qualifiedName: DatasetName { DatasetName(key: name) }
}
