public import Base
internal import SQLSyntax

/// The relations that a saved page reads, and so the only ones that a token for that page may read.
public struct PageRelations: Sendable {
    public struct Join: Sendable, Equatable {
        public let relation: RelationName
        public let alias: String
        /// The alias of the join that it starts from; nil for the page's own relation.
        public let parent: String?
        /// Columns of the parent, and those of `relation` that they equal.
        public let keys: [String]
        public let referenced: [String]
    }

    public let root: RelationName
    /// These lead to one row. Any other could multiply the rows, and so keep the server busy for as long as it likes.
    public let joins: [Join]

    /// The page's own relation, then those that it joins.
    public var all: [RelationName] { [root] + joins.map(\.relation) }

    /// From a page's URL parameters, decoded: `from`, `schema`, and each
    /// `join=[name, schema, relation, parent, …columns, …referenced columns]`.
    public init(parameters: [(name: String, value: String)]) throws(LeibrixError) {
        let unreadable = LeibrixError(
            .invalidValue, "the saved page does not name its relations", hint: "Save it again from Explore.")
        guard let name = parameters.first(where: { $0.name == "from" })?.value else { throw unreadable }
        let schema = parameters.first { $0.name == "schema" }?.value ?? "public"
        var joins: [Join] = []
        for parameter in parameters where parameter.name == "join" {
            let list = (try? JSON.parse(parameter.value))?.array ?? []
            let names = list.compactMap { $0.string }
            guard names.count == list.count, names.count >= 6, names.count.isMultiple(of: 2) else { throw unreadable }
            let keyCount = (names.count - 4) / 2
            joins.append(
                Join(
                    relation: RelationName(schema: names[1], name: names[2]), alias: names[0],
                    parent: names[3].isEmpty ? nil : names[3], keys: Array(names[4..<(4 + keyCount)]),
                    referenced: Array(names[(4 + keyCount)...])))
        }
        root = RelationName(schema: schema, name: name)
        self.joins = joins
    }

    /// Throws unless each join has a name of its own, and starts from the page's relation or from an earlier join.
    public func requireTree() throws(LeibrixError) {
        var known: Set<String> = []
        for join in joins {
            guard join.parent.map(known.contains) ?? true, known.insert(join.alias).inserted,
                known.count <= Allowed.joinsMax
            else {
                throw LeibrixError(
                    .invalidValue, "the joins of the saved page cannot be followed", hint: "Save it again from Explore."
                )
            }
        }
    }

    /// Throws `permissionDenied` unless `sql` is one query of the restricted grammar over these relations and joins.
    public func check(query sql: String) throws(LeibrixError) { _ = try parse(sql) }

    func parse(_ sql: String) throws(LeibrixError) -> RestrictedParser {
        var parser = try RestrictedParser(sql, .query(self))
        try parser.query()
        try parser.expect(.end)
        return parser
    }

    /// Whether a statement's join is one of the page's. `columns` are those of its condition, as they are written.
    func has(join relation: RelationName, as alias: String, on columns: [[String]]) -> Bool {
        joins.contains { join in
            let condition = zip(join.referenced, join.keys).flatMap { (referenced, key) -> [[String]] in
                [[join.alias, referenced], [join.parent ?? root.name, key]]
            }
            return join.relation == relation && join.alias == alias && condition == columns
        }
    }
}
