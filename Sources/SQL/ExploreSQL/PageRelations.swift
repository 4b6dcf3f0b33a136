public import Base
internal import SQLSyntax

/// The relations that a saved page reads, and so the only ones that a token for that page may read.
public struct PageRelations: Sendable {
    /// The page's own relation, then those that it joins.
    public let all: [RelationName]

    /// From a page's URL parameters, decoded: `from`, `schema`, and each `join=[name, schema, relation, …]`.
    public init(parameters: [(name: String, value: String)]) throws(LeibrixError) {
        let unreadable = LeibrixError(
            .invalidValue, "the saved page does not name its relations", hint: "Save it again from Explore.")
        guard let name = parameters.first(where: { $0.name == "from" })?.value else { throw unreadable }
        let schema = parameters.first { $0.name == "schema" }?.value ?? "public"
        var all = [RelationName(schema: schema, name: name)]
        for parameter in parameters where parameter.name == "join" {
            guard let join = (try? JSON.parse(parameter.value))?.array, join.count > 2, let schema = join[1].string,
                let name = join[2].string
            else { throw unreadable }
            all.append(RelationName(schema: schema, name: name))
        }
        self.all = all
    }

    /// Throws `permissionDenied` unless `sql` is one query of the restricted grammar over these relations.
    public func check(query sql: String) throws(LeibrixError) {
        var parser = try RestrictedParser(sql, .query(all))
        try parser.query()
        try parser.expect(.end)
    }
}
