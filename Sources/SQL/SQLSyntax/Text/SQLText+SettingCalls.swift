// A set_config() with constant arguments is performed before its query starts, so that the query's row policies see
// the value, but only if nothing can keep it from being evaluated:
//
//   SELECT set_config(…), set_config(…)
//   SELECT … FROM (SELECT set_config(…)) s, bills          also FROM set_config(…), and a query of WITH that FROM names
//
// Anywhere else the engine calls it for the rows and branches that reach it.
extension SQLText {
    private static let clauses: Set<String> = [
        "from", "where", "group", "having", "qualify", "window", "order", "limit", "offset", "fetch",
    ]
    private static let setOperations: Set<String> = ["union", "intersect", "except"]

    /// Whether the statement's calls of set_config() and current_setting() must be made while it runs. O(length).
    package var defersSettingCalls: Bool {
        let writes: [Int] = calls(of: "set_config")
        guard let firstWrite = writes.first, let lastWrite = writes.last else { return false }
        let outer: [Int] = level(from: 0)
        guard unconditionalPlaces(outer).isSuperset(of: writes) else { return true }
        // Beforehand, a setting is read once, in the order of the text, and computed values are not known.
        let reads: [Int] = calls(of: "current_setting")
        guard let firstRead = reads.first, let lastRead = reads.last else { return false }
        if firstRead < lastWrite { return lastRead > firstWrite || bareItems(outer).isEmpty }
        return writes.contains { level(from: $0 + 2).contains { [.leftParen, .symbol].contains(tokens[$0].kind) } }
    }

    private func calls(of function: String) -> [Int] {
        tokens.indices.filter { token(at: $0 + 1).kind == .leftParen && name(tokens[$0]) == function }
    }

    private func keyword(_ place: Int) -> String { token(at: place).kind == .word ? lowered(tokens[place]) : "" }

    /// The tokens up to the closing bracket. An inner bracket stands for all that it encloses.
    private func level(from first: Int) -> [Int] {
        var (places, place): ([Int], Int) = ([], first)
        while case let kind = token(at: place).kind, ![.rightParen, .semicolon, .end].contains(kind) {
            places.append(place)
            place = [.leftParen, .leftBracket, .leftBrace].contains(kind) ? afterBracket(place) : place + 1
        }
        return places
    }

    private func afterSystemSchema(_ place: Int) -> Int {
        token(at: place + 1).kind == .dot && name(token(at: place)) == "pg_catalog" ? place + 2 : place
    }

    /// Where the items of a SELECT without clauses begin; none for anything else.
    private func bareItems(_ query: [Int]) -> [Int] {
        let words: [String] = query.map(keyword)
        guard words.first == "select", Self.clauses.union(Self.setOperations).isDisjoint(with: words) else { return [] }
        return query.filter { $0 == query[0] || tokens[$0].kind == .comma }.map { afterSystemSchema($0 + 1) }
    }

    private func unconditionalPlaces(_ outer: [Int]) -> Set<Int> {
        let words: [String] = outer.map(keyword)
        guard ["select", "with"].contains(words.first), Self.setOperations.isDisjoint(with: words) else { return [] }
        guard let from = outer.firstIndex(where: { keyword($0) == "from" && keyword($0 - 1) != "distinct" }) else {
            return Set(bareItems(outer))
        }
        let end: Int = words[(from + 1)...].firstIndex(where: Self.clauses.contains) ?? outer.count
        let joins: [Int] = outer[from..<end].filter { tokens[$0].kind == .comma || keyword($0) == "join" }
        // Without another relation, a clause can only be about this one row.
        guard !joins.isEmpty || end == outer.count else { return [] }
        var common: [String?: Int] = [:]
        for place in outer[..<from] where keyword(place) == "as" {
            let open: Int = place + (keyword(place + 1) == "materialized" ? 2 : 1)
            if token(at: open).kind == .leftParen, let label = name(tokens[place - 1]) { common[label] = open }
        }
        var places: Set<Int> = []
        for before in [outer[from]] + joins.filter({ tokens[$0].kind == .comma || keyword($0 - 1) == "cross" }) {
            let item: Int = common.removeValue(forKey: name(token(at: before + 1))) ?? before + 1
            let isQuery: Bool = token(at: item).kind == .leftParen
            places.formUnion(isQuery ? bareItems(level(from: item + 1)) : [afterSystemSchema(item)])
        }
        return places
    }
}
