// What SQL leaves open in a query's answer, as far as its text tells. Inside the server a doubt counts as open, since a
// false alarm costs speed. Here it would hide a wrong answer, so only what is plainly open counts, and a doubt becomes
// a remark beside the difference.
internal import SQLSyntax

struct QueryOutline {
    private static let summing: Set<String> = [
        "sum", "avg", "stddev", "stddev_pop", "stddev_samp", "variance", "var_pop", "var_samp", "corr", "covar_pop",
        "covar_samp", "regr_slope", "regr_intercept", "regr_r2", "regr_avgx", "regr_avgy", "percentile_cont",
    ]
    private static let collecting: Set<String> = [
        "string_agg", "array_agg", "json_agg", "jsonb_agg", "json_object_agg",
    ]
    private static let positional: Set<String> = [
        "row_number", "ntile", "lag", "lead", "first_value", "last_value", "nth_value",
    ]
    private static let limits: Set<String> = ["limit", "offset", "fetch"]

    private(set) var isOrdered: Bool = false
    /// The result's columns that are the first keys of ORDER BY.
    private(set) var order: [Int] = []
    private(set) var showsAllKeys: Bool = false
    private(set) var hasOffset: Bool = false
    /// With LIMIT or OFFSET: a query for all the rows that they may choose from.
    private(set) var candidates: String?
    private(set) var addsNumbers: Bool = false
    /// An aggregate without ORDER BY whose result shows the order of its rows.
    private(set) var unorderedAggregate: String?
    /// Why the values of `openColumns` are arbitrary.
    private(set) var openReason: String?
    private(set) var openColumns: Set<Int> = []
    /// What chooses arbitrarily if rows tie.
    private(set) var tieBreaker: String?
    private let text: SQLText
    private let names: [String]
    /// The select list, where it has one item for each column.
    private var targets: [Range<Int>] = []

    /// `text` has no parameters. `names` are the result's, and `definitions` those of its views and functions.
    init(_ text: SQLText, names: [String], definitions: [SQLText]) {
        (self.text, self.names) = (text, names)
        let distinctKeys: [Range<Int>] = readSelectList()
        let limit: Int? = text.find(Self.limits, in: text.places)
        var keys: [Range<Int>] = []
        if let start = text.find(["order"], in: text.places), case let end = limit ?? text.places.upperBound,
            start + 2 < end
        {
            keys = text.items(start + 2..<end)
            order = keys.map(column).prefix { $0 != nil }.compactMap { $0 }
            (isOrdered, showsAllKeys) = (true, order.count == keys.count)
        }
        if let limit { readLimit(from: limit) }
        if !distinctKeys.isEmpty, keys.count <= distinctKeys.count {
            openReason = "DISTINCT ON has no ORDER BY that chooses a row"
            openColumns = Set(names.indices).subtracting(distinctKeys.compactMap(column))
        }
        readBrackets(of: text, isOwn: true)
        for definition in definitions { readBrackets(of: definition, isOwn: false) }
    }

    /// Returns the keys of DISTINCT ON.
    private mutating func readSelectList() -> [Range<Int>] {
        guard var start = text.find(["select"], in: text.places).map({ $0 + 1 }) else { return [] }
        var keys: [Range<Int>] = []
        if ["distinct", "all"].contains(text.word(at: start)) { start += 1 }
        if text.word(at: start) == "on", text.token(at: start + 1).kind == .leftParen {
            (keys, start) = (text.items(text.inside(start + 1)), text.afterBracket(start + 1))
        }
        let rest: Range<Int> = start..<text.places.upperBound
        let items: [Range<Int>] = text.items(
            start..<(text.find(["from", "union", "order"], in: rest) ?? rest.upperBound))
        if items.count == names.count { targets = items }
        return keys
    }

    private func column(of item: Range<Int>) -> Int? {
        func spelled(_ range: Range<Int>) -> [String] { text.tokens[range].map { text.name($0) ?? text.string($0) } }
        let end: Int = text.find(["asc", "desc", "nulls", "using"], in: item) ?? item.upperBound
        let key: [String] = spelled(item.lowerBound..<end)
        if key.count == 1 {
            if let number = Int(key[0]), names.indices.contains(number - 1) { return number - 1 }
            if let named = names.firstIndex(of: key[0]) { return named }
        }
        return targets.indices.first { place in
            [key, key + [names[place]], key + ["as", names[place]]].contains(spelled(targets[place]))
        }
    }

    private mutating func readLimit(from start: Int) {
        let clause: Range<Int> = start..<text.places.upperBound
        func count(after words: Set<String>) -> String? {
            guard let first = text.find(words, in: clause).map({ $0 + 1 }), text.word(at: first) != "all" else {
                return nil
            }
            let end: Int =
                text.find(Self.limits.union(["row", "rows"]), in: first..<clause.upperBound) ?? clause.upperBound
            return end == first ? "1" : "(\(text.string(text.span(first, end))))::bigint"
        }
        let (limit, offset): (String?, String?) = (count(after: ["limit", "first", "next"]), count(after: ["offset"]))
        hasOffset = offset != nil
        let ties: String? = isOrdered ? limit.map { " FETCH FIRST (\($0) + \(offset ?? "0")) ROWS WITH TIES" } : nil
        candidates = text.string(text.span(0, start)) + (ties ?? " LIMIT \(ComparisonLimits.answerRowsMax + 1)")
    }

    private mutating func readBrackets(of sql: SQLText, isOwn: Bool) {
        if !isOwn, sql.find(Self.limits, in: sql.places) != nil { tieBreaker = "LIMIT in a view" }
        for open in sql.places where sql.tokens[open].kind == .leftParen {
            let (name, inside): (String, Range<Int>) = (sql.word(at: open - 1), sql.inside(open))
            func lacksOrder(_ range: Range<Int>) -> Bool { sql.find(["order"], in: range) == nil }
            var arbitrary: String?
            if Self.summing.contains(name) { addsNumbers = true }
            if Self.collecting.contains(name) {
                if lacksOrder(inside) { unorderedAggregate = name } else { tieBreaker = "\(name)()" }
            } else if Self.positional.contains(name), case let window = inside.upperBound + 2 {
                tieBreaker = "\(name)()"
                if sql.token(at: window).kind == .leftParen, lacksOrder(sql.inside(window)) { arbitrary = tieBreaker }
            } else if name == "on", sql.word(at: open - 2) == "distinct" {
                tieBreaker = "DISTINCT ON"
            } else if name != "exists", sql.find(Self.limits, in: inside) != nil {
                // BI tools wrap queries in a LIMIT that is never reached, so this alone proves nothing.
                tieBreaker = "LIMIT in a subquery"
            }
            guard isOwn, let arbitrary, let column = targets.firstIndex(where: { $0.contains(open) }) else { continue }
            openReason = "\(arbitrary) has no ORDER BY"
            openColumns.insert(column)
        }
    }
}
