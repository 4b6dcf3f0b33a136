// A set_config() with constant arguments is performed before its query starts, so that the query's row policies see
// the value, but only if nothing can keep it from being evaluated:
//
//   SELECT set_config(…), set_config(…)
//   SELECT … FROM (SELECT set_config(…)) s, bills          also FROM set_config(…), and a query of WITH that FROM names
//   SELECT … FROM bills WHERE (SELECT set_config(…)) …     as the first condition; also EXISTS (SELECT … FROM s)
//
// These may be nested. Anywhere else the engine calls it for the rows and branches that reach it.
extension SQLText {
    private static let clauses: Set<String> = [
        "from", "where", "group", "having", "qualify", "window", "order", "limit", "offset", "fetch",
    ]
    private static let setOperations: Set<String> = ["union", "intersect", "except"]
    private static let nestingMax: Int = 8

    /// Whether the statement's calls of set_config() and current_setting() must be made while it runs. O(length).
    package var defersSettingCalls: Bool {
        let writes: [Int] = calls(of: "set_config")
        guard let firstWrite = writes.first, let lastWrite = writes.last else { return false }
        let outer: [Int] = level(from: 0)
        var common: [String?: Int] = [:]
        guard unconditionalPlaces(outer, &common).isSuperset(of: writes) else { return true }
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

    /// `common` has the brackets of the queries of WITH that nobody has read yet. `isGuarded` says that an outer query
    /// has a clause about this one alone.
    private func unconditionalPlaces(
        _ query: [Int], _ common: inout [String?: Int], isGuarded: Bool = false, depth: Int = 0
    ) -> Set<Int> {
        let words: [String] = query.map(keyword)
        guard depth < Self.nestingMax, ["select", "with"].contains(words.first),
            Self.setOperations.isDisjoint(with: words)
        else { return [] }
        guard let from = query.firstIndex(where: { keyword($0) == "from" && keyword($0 - 1) != "distinct" }) else {
            return isGuarded ? [] : Set(bareItems(query))
        }
        let end: Int = words[(from + 1)...].firstIndex(where: Self.clauses.contains) ?? query.count
        let joins: [Int] = query[from..<end].filter { tokens[$0].kind == .comma || keyword($0) == "join" }
        for place in query[..<from] where keyword(place) == "as" {
            let open: Int = place + (keyword(place + 1) == "materialized" ? 2 : 1)
            if token(at: open).kind == .leftParen, let label = name(tokens[place - 1]) { common[label] = open }
        }
        // Without another relation, a clause can only be about this one.
        let guardsItem: Bool = joins.isEmpty && (isGuarded || end < query.count)
        var places: Set<Int> = []
        for before in [query[from]] + joins.filter({ tokens[$0].kind == .comma || keyword($0 - 1) == "cross" }) {
            let item: Int = common.removeValue(forKey: name(token(at: before + 1))) ?? before + 1
            if token(at: item).kind == .leftParen {
                places.formUnion(
                    unconditionalPlaces(level(from: item + 1), &common, isGuarded: guardsItem, depth: depth + 1))
            } else if !guardsItem {
                places.insert(afterSystemSchema(item))
            }
        }
        // PostgreSQL tests such a condition once, before it reads a row.
        guard words[end...].first == "where", !words[end...].contains("or") else { return places }
        let open: Int = query[end] + (keyword(query[end] + 1) == "exists" ? 2 : 1)
        let rest = query[end...].drop { $0 <= open }.prefix {
            keyword($0) != "and" && !Self.clauses.contains(keyword($0))
        }
        let readsRow: Bool = rest.contains {
            tokens[$0].kind == .leftParen || tokens[$0].isName && !["is", "not", "null"].contains(keyword($0))
        }
        guard token(at: open).kind == .leftParen, !readsRow else { return places }
        return places.union(unconditionalPlaces(level(from: open + 1), &common, depth: depth + 1))
    }
}
