public import Base
internal import SQLSyntax

/// A relation with its schema. Names are compared by their bytes, as the catalog compares them.
public struct RelationName: Sendable, Hashable {
    public let schema: String
    public let name: String

    public init(schema: String, name: String) {
        self.schema = schema
        self.name = name
    }

    /// From `orders`, `sales.orders` or `"Order Lines"`. The default schema is public.
    public init(sql: String) throws(LeibrixError) {
        let text = try SQLText(sql)
        let names = text.tokens.compactMap { text.name($0) }
        switch (names.count, text.tokens.count) {
        case (1, 2): self.init(schema: "public", name: names[0])
        case (2, 4) where text.tokens[1].kind == .dot: self.init(schema: names[0], name: names[1])
        default:
            throw LeibrixError(
                .invalidName, "\(sql.prefix(200)) is not the name of a relation",
                hint: "Write it as in SQL: orders, sales.orders or \"Order Lines\".")
        }
    }

    public var sql: String { sqlIdentifier(schema) + "." + sqlIdentifier(name) }

    public static func == (a: RelationName, b: RelationName) -> Bool {
        a.schema.utf8.elementsEqual(b.schema.utf8) && a.name.utf8.elementsEqual(b.name.utf8)
    }
}
