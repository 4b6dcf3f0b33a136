// A question about the shop's sales, and the ways in which tools and people spell it.
import Platform

enum Respelling: CaseIterable {
    case factInSubquery, factInWithItem, factInView, filtersInside, joinsInWithItem, wholeInSubquery, keyFilterOutside
    case dimensionsFirst, commas, leftJoinWithFilter, constantsInWithItem, constantsInValues
    case unreadLeftJoin, unreadLateral, unreadSubquery, innerSort, exists, any, harmlessCasts, finerGroups
}

struct Question {
    private struct Dimension {
        let name, alias, key: String
        let columns, conditions: [String]
    }

    private static let dimensions = [
        Dimension(
            name: "products", alias: "p", key: "product", columns: ["brand", "tier"],
            conditions: ["brand <> 'brand 2'", "tier = 1", "tier IS NOT NULL"]),
        Dimension(
            name: "stores", alias: "t", key: "store", columns: ["region"],
            conditions: ["region = 'north'", "region IN ('south', 'east')"]),
        Dimension(
            name: "receipts", alias: "r", key: "receipt", columns: ["clerk", "issued_on"],
            conditions: ["clerk < 4", "issued_on >= '2026-03-28'"]),
    ]
    private static let keys = [
        "s.channel", "s.store", "s.qty > 2", "date_trunc('day', s.sold_at)", "s.sold_at::date", "s.product",
        "extract(hour FROM s.sold_at)", "upper(s.channel)",
    ]
    /// A call, and the one that merges its results for finer groups.
    private static let measures: [(call: String, merge: String?)] = [
        ("count(*)", "sum"), ("sum(s.qty)", "sum"), ("sum(s.amount)", "sum"), ("count(s.amount)", "sum"),
        ("max(s.amount)", "max"), ("min(s.sold_at)", "min"), ("sum(s.qty * s.amount)", "sum"),
        ("sum(s.qty) FILTER (WHERE s.channel = 'web')", "sum"), ("avg(s.amount)", nil),
        ("count(DISTINCT s.customer)", nil), ("percentile_disc(0.5) WITHIN GROUP (ORDER BY s.qty)", nil),
    ]
    private static let conditions = [
        "channel <> 'phone'", "qty IN (1, 3, 4)", "amount > 40", "product IS NOT NULL", "(store = 2 OR qty = 1)",
    ]

    private let joins: [(dimension: Dimension, condition: String?)]
    /// A dimension that only filters.
    private let tested: (dimension: Dimension, condition: String)?
    private let keys: [String]
    private let measures: [(call: String, merge: String?)]
    private let conditions: [String]
    private let since: String
    private let storeMax: Int?

    init(using dice: inout SeededGenerator) {
        func some<T>(_ values: [T], _ counts: ClosedRange<Int>) -> [T] {
            Array(values.shuffled(using: &dice).prefix(Int.random(in: counts, using: &dice)))
        }
        var chosen = some(Self.dimensions, 0...3)
        let last = Bool.random(using: &dice) ? chosen.popLast() : nil
        tested = last.map { ($0, some($0.conditions, 1...1)[0]) }
        joins = chosen.map { ($0, some($0.conditions, 0...1).first) }
        let attributes = chosen.flatMap { own in own.columns.map { "\(own.alias).\($0)" } }
        let drawn = some(Self.keys + attributes + attributes, 0...2)
        keys = drawn.count == 2 && drawn[0] == drawn[1] ? [drawn[0]] : drawn
        (measures, conditions) = (some(Self.measures, 1...3), some(Self.conditions, 0...2))
        since =
            "TIMESTAMP '2026-03-\(Int.random(in: 26...29, using: &dice)) 0\(Int.random(in: 0...9, using: &dice)):00'"
        storeMax = keys.contains("s.store") ? Int.random(in: 2...5, using: &dice) : nil
    }

    func sql(_ ways: Set<Respelling>) -> String {
        var items: [String] = []
        var (from, conditions) = fact(ways, &items)
        join(&from, &conditions, ways)
        if ways.contains(.constantsInWithItem) {
            items.append("span AS (SELECT \(since) AS since)")
            from += ", span"
        } else if ways.contains(.constantsInValues) {
            from += " CROSS JOIN (VALUES (\(since))) span(since)"
        }
        let hasSpan = !ways.isDisjoint(with: [.constantsInWithItem, .constantsInValues])
        conditions.append("s.sold_at >= \(hasSpan ? "span.since" : since)")
        let outside = storeMax != nil && ways.contains(.keyFilterOutside)
        if let storeMax, !outside { conditions.append("s.store <= \(storeMax)") }
        var query = grouped("FROM \(from) WHERE \(conditions.joined(separator: " AND "))", ways, &items)
        if outside, let storeMax, let place = keys.firstIndex(of: "s.store") {
            query = "SELECT * FROM (\(query)) whole WHERE k\(place) <= \(storeMax)"
        } else if ways.contains(.wholeInSubquery) {
            query = "SELECT * FROM (\(query)) whole"
        }
        return (items.isEmpty ? "" : "WITH \(items.joined(separator: ", ")) ") + query
    }

    private func fact(_ ways: Set<Respelling>, _ items: inout [String]) -> (from: String, conditions: [String]) {
        var fact = ways.contains(.factInView) ? "all_sales" : ways.contains(.unreadLateral) ? "priced_sales" : "sales"
        let isInside = ways.contains(.filtersInside) && !conditions.isEmpty
        if isInside || !ways.isDisjoint(with: [.factInSubquery, .innerSort, .unreadSubquery]) {
            let unread =
                ways.contains(.unreadSubquery)
                ? ", (SELECT max(price) FROM prices WHERE product < f.product) AS top" : ""
            let filter = isInside ? " WHERE " + conditions.joined(separator: " AND ") : ""
            fact = "(SELECT *\(unread) FROM \(fact) f\(filter)\(ways.contains(.innerSort) ? " ORDER BY amount" : ""))"
        }
        if ways.contains(.factInWithItem) {
            items.append("facts AS (SELECT * FROM \(fact) f)")
            fact = "facts"
        }
        return (
            "\(fact) s",
            isInside
                ? []
                : conditions.map { condition in
                    ["channel", "qty", "amount", "product", "store"].reduce(condition) {
                        $0.replacing($1 + " ", with: "s.\($1) ")
                    }
                }
        )
    }

    private func join(_ from: inout String, _ conditions: inout [String], _ ways: Set<Respelling>) {
        if ways.contains(.unreadLeftJoin) {
            from +=
                " LEFT JOIN (SELECT product, min(price) FROM prices GROUP BY 1) cheapest ON cheapest.product = s.product"
        }
        for (dimension, condition) in joins {
            let (table, cast) = (
                "\(dimension.name) \(dimension.alias)", ways.contains(.harmlessCasts) ? "::bigint" : ""
            )
            let equality = "\(dimension.alias).id\(cast) = s.\(dimension.key)\(cast)"
            if ways.contains(.commas) {
                from = ways.contains(.dimensionsFirst) ? "\(table), \(from)" : "\(from), \(table)"
                conditions.append(equality)
            } else if ways.contains(.dimensionsFirst) {
                from =
                    "\(table) JOIN \(from.contains(" JOIN ") && !from.hasSuffix(" s") ? "(\(from))" : from) ON \(equality)"
            } else {
                from +=
                    "\(ways.contains(.leftJoinWithFilter) && condition != nil ? " LEFT" : "") JOIN \(table) ON \(equality)"
            }
            if let condition { conditions.append("\(dimension.alias).\(condition)") }
        }
        guard let (dimension, condition) = tested else { return }
        let keys = "SELECT id FROM \(dimension.name) d WHERE \(condition)"
        conditions.append(
            ways.contains(.exists)
                ? "EXISTS (\(keys) AND d.id = s.\(dimension.key))"
                : "s.\(dimension.key) \(ways.contains(.any) ? "= ANY" : "IN") (\(keys))")
    }

    private func grouped(_ body: String, _ ways: Set<Respelling>, _ items: inout [String]) -> String {
        var (keys, calls, body) = (keys, measures.map(\.call), body)
        if ways.contains(.joinsInWithItem) {
            let named = keys.enumerated().map { ", \($1) AS g\($0)" }.joined()
            items.append("joined AS (SELECT s.*\(named) \(body))")
            (keys, body) = (keys.indices.map { "s.g\($0)" }, "FROM joined s")
        }
        func query(_ keys: [String], _ calls: [String], _ body: String, finer: String? = nil) -> String {
            let list = keys.enumerated().map { "\($1) AS k\($0)" } + calls.enumerated().map { "\($1) AS m\($0)" }
            let groups = keys.indices.map { String($0 + 1) } + (finer.map { [$0] } ?? [])
            return "SELECT \(list.joined(separator: ", ")) \(body)"
                + (groups.isEmpty ? "" : " GROUP BY \(groups.joined(separator: ", "))")
        }
        guard ways.contains(.finerGroups), !keys.isEmpty, measures.allSatisfy({ $0.merge != nil }) else {
            return query(keys, calls, body)
        }
        body = "FROM (\(query(keys, calls, body, finer: "s.qty"))) finer"
        calls = measures.enumerated().map { "\($1.merge ?? "")(m\($0))" }
        return query(keys.indices.map { "k\($0)" }, calls, body)
    }
}
