public import Base
internal import SQLSyntax

/// The relations that a saved page reads, and so the only ones that a token for that page may read.
public struct PageRelations: Sendable {
    struct Join: Sendable, Equatable {
        let relation: RelationName
        let alias: String
        /// The qualified columns of its condition, in the order in which they are written.
        let columns: [[String]]
    }

    /// The page's own relation, then those that it joins.
    public let all: [RelationName]
    /// These lead to one row. Any other could multiply the rows, and so keep the server busy for as long as it likes.
    let joins: [Join]

    /// From a page's URL parameters, decoded: `from`, `schema`, and each
    /// `join=[name, schema, relation, parent, …columns, …referenced columns]`.
    public init(parameters: [(name: String, value: String)]) throws(LeibrixError) {
        let unreadable = LeibrixError(
            .invalidValue, "the saved page does not name its relations", hint: "Save it again from Explore.")
        guard let name = parameters.first(where: { $0.name == "from" })?.value else { throw unreadable }
        let schema = parameters.first { $0.name == "schema" }?.value ?? "public"
        var all = [RelationName(schema: schema, name: name)]
        var joins: [Join] = []
        for parameter in parameters where parameter.name == "join" {
            let list = (try? JSON.parse(parameter.value))?.array ?? []
            let names = list.compactMap { $0.string }
            guard names.count == list.count, names.count >= 6, names.count.isMultiple(of: 2) else { throw unreadable }
            let relation = RelationName(schema: names[1], name: names[2])
            let parent = names[3].isEmpty ? name : names[3]
            let keyCount = (names.count - 4) / 2
            var columns: [[String]] = []
            for place in 4..<(4 + keyCount) {
                columns.append([names[0], names[place + keyCount]])
                columns.append([parent, names[place]])
            }
            all.append(relation)
            joins.append(Join(relation: relation, alias: names[0], columns: columns))
        }
        self.all = all
        self.joins = joins
    }

    /// Throws `permissionDenied` unless `sql` is one query of the restricted grammar over these relations and joins.
    public func check(query sql: String) throws(LeibrixError) {
        var parser = try RestrictedParser(sql, .query(self))
        try parser.query()
        try parser.expect(.end)
    }
}
