public import Base
public import ExploreSQL

/// What a saved page names. Its content is the query string of an Explore URL (console/src/pages/explore/state.ts).
public struct PageDefinition: Sendable {
    /// A column of the page's relation, or of a joined one.
    struct ColumnPath: Sendable, Hashable {
        /// nil for the page's relation.
        let join: String?
        let column: String

        /// Its name in pages, models and tokens.
        var field: String { join.map { "\($0).\(column)" } ?? column }
    }

    public let content: String
    public let relations: PageRelations
    let parameters: [(name: String, value: String)]
    /// Each of `parameters` as the content spells it.
    let encodedParameters: [Substring]

    /// Decodes the content as a browser's URLSearchParams does.
    public init(_ content: String) throws(LeibrixError) {
        var parameters: [(name: String, value: String)] = []
        var encoded: [Substring] = []
        for pair in content.split(separator: "&") {
            let parts = pair.replacing("+", with: " ").split(
                separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard parts.count == 2 else { continue }
            guard let name = PercentEncoding.decoded(parts[0]), let value = PercentEncoding.decoded(parts[1]) else {
                throw LeibrixError(
                    .invalidValue, "the saved page cannot be decoded", hint: "Save it again from Explore.")
            }
            parameters.append((name, value))
            encoded.append(pair)
        }
        self.content = content
        self.parameters = parameters
        encodedParameters = encoded
        relations = try PageRelations(parameters: parameters)
    }

    /// Without them the browser chooses among all fields, also those of related tables.
    var namesDimensions: Bool { !values("dimension").isEmpty }

    /// The column that a field is, or is a part of. Unquoted names in a model are in lower case.
    func column(of field: String, among all: [ColumnPath]) -> ColumnPath? {
        if let exact = all.first(where: { $0.field == field }) ?? all.first(where: { $0.field.lowercased() == field }) {
            return exact
        }
        guard !relations.joins.contains(where: { field.hasPrefix($0.alias + ".") }) else { return nil }
        return all.first { $0.join == nil && field.hasPrefix($0.field + ".") }
    }

    /// nil for the page's relation, and then the alias of each join.
    var aliases: [String?] { [nil] + relations.joins.map { $0.alias } }

    /// Every column of the page's relation and of each join.
    func paths(_ columns: (RelationName) -> [String]) -> [ColumnPath] {
        aliases.flatMap { alias in columns(relation(of: alias)).map { ColumnPath(join: alias, column: $0) } }
    }

    /// The columns on both sides of all joins.
    var keys: [ColumnPath] {
        var keys: [ColumnPath] = []
        for join in relations.joins {
            keys += join.keys.map { ColumnPath(join: join.parent, column: $0) }
            keys += join.referenced.map { ColumnPath(join: join.alias, column: $0) }
        }
        return keys
    }

    func relation(of join: String?) -> RelationName {
        relations.joins.first { $0.alias == join }?.relation ?? relations.root
    }

    func values(_ name: String) -> [String] { parameters.filter { $0.name == name }.map { $0.value } }
}
