internal import Base

/// CREATE ROLLUP [IF NOT EXISTS] name ON dataset AS query, and DROP ROLLUP [IF EXISTS] name.
public struct RollupStatement: Sendable, Hashable {
    public struct Definition: Sendable, Hashable {
        public let dataset: ObjectName
        public let query: String
        /// Of the query in the statement.
        public let position: Int
    }

    public let name: Identifier
    /// With IF EXISTS or IF NOT EXISTS.
    public let isLenient: Bool
    /// nil for DROP.
    public let definition: Definition?
}

extension Parser {
    mutating func createRollup() throws(LeibrixError) -> AdministrationStatement {
        let isLenient = try ifNotExists()
        let name = try identifier("a rollup")
        try expect("on")
        let dataset = try objectName("a dataset")
        try expect("as")
        guard isAt("select") else { throw unexpected(wanted: "a query") }
        let start = position
        let range = rest()
        for word in ["having", "limit", "offset", "fetch", "qualify", "union", "order"] {
            guard let token = text.tokens.first(where: { range.contains($0.start) && text.isWord($0, word) }) else {
                continue
            }
            throw LeibrixError(
                .notSupported, "the query of a rollup cannot have \(word.uppercased())",
                hint: "A rollup holds all groups. Queries that use it may filter, sort and limit them.",
                position: text.characters(before: token.start) + 1)
        }
        let definition = RollupStatement.Definition(dataset: dataset, query: text.string(range), position: start)
        return .rollup(RollupStatement(name: name, isLenient: isLenient, definition: definition))
    }

    mutating func dropRollup() throws(LeibrixError) -> AdministrationStatement {
        let isLenient = try ifExists()
        let name = try identifier("a rollup")
        try expectEnd()
        return .rollup(RollupStatement(name: name, isLenient: isLenient, definition: nil))
    }
}
