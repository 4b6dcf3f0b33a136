// Statements between refreshes, replaced views, policies, settings and evictions, against the reference mode.
import Platform
import StoredSubqueries
import Testing

@Suite struct StoredSubqueryTests {
    /// Reports with the columns k, at, v and w. Each has variants that differ in one detail that its key must have.
    private static let reports: [@Sendable (Int) -> String] = [
        { "SELECT store AS k, sold_at AS at, listed AS v, price + \($0) AS w FROM priced_sales" },
        {
            "SELECT s.store AS k, sold_at AS at, qty AS v, p.tier AS w FROM sales s \(["LEFT", "", "FULL"][$0]) JOIN products p ON p.id = product"
        },
        {
            "SELECT s.store AS k, sold_at AS at, qty AS v, p.tier AS w FROM sales s LEFT JOIN products p ON p.id = product AND p.tier <> \($0)"
        },
        {
            "SELECT store AS k, min(sold_at) AS at, sum(amount) AS v, count(*) AS w FROM sales WHERE qty = \($0 + 1) GROUP BY store, receipt"
        },
        {
            "SELECT store AS k, min(sold_at) AS at, sum(amount) AS v, count(*) AS w FROM sales WHERE qty > \($0) GROUP BY store, customer"
        },
        {
            "SELECT store AS k, sold_at AS at, qty AS v, sum(qty) OVER (PARTITION BY store ORDER BY id ROWS \($0 + 1) PRECEDING) AS w FROM sales"
        },
        {
            "SELECT qty AS k, sold_at AS at, amount AS v, rank() OVER (PARTITION BY store ORDER BY amount \(["", "DESC", "NULLS FIRST"][$0])) AS w FROM sales"
        },
        {
            "SELECT DISTINCT ON (receipt) store AS k, sold_at AS at, qty AS v, id AS w FROM sales WHERE channel <> '\(["web", "shop", "x"][$0])' ORDER BY receipt, id"
        },
        {
            "SELECT store AS k, sold_at AS at, qty AS v, 1 AS w FROM sales UNION \($0 == 0 ? "" : "ALL") SELECT clerk, issued_on, \($0), id % 2 FROM receipts"
        },
        {
            "SELECT s.store AS k, s.sold_at AS at, \(["s", "o", "s"][$0]).qty AS v, \(["o", "s", "s"][$0]).customer AS w FROM sales s JOIN sales o ON o.id = s.id + 1"
        },
        {
            "SELECT store AS k, sold_at AS at, extract(hour FROM sold_at AT TIME ZONE 'UTC') AS v, t.id + \($0) AS w FROM sales JOIN stores t ON t.id = store"
        },
        {
            "SELECT store AS k, sold_at AS at, qty AS v, 0 AS w FROM sales s WHERE \(["", "NOT", ""][$0]) EXISTS (SELECT FROM returns r WHERE r.sale = s.id AND r.id > \($0))"
        },
        {
            "SELECT store AS k, min(sold_at) AS at, percentile_disc(0.\($0 + 3)) WITHIN GROUP (ORDER BY amount) AS v, count(DISTINCT qty) AS w FROM sales GROUP BY store, product"
        },
        {
            "SELECT * FROM (SELECT store AS k, sold_at AS at, qty AS v, id AS w FROM sales ORDER BY customer, id LIMIT \(600 + $0)) x"
        },
        // With an id that can become one more key.
        {
            "SELECT clerk AS k, issued_on AS at, (SELECT count(*) FROM sales WHERE receipt = r.id AND product = \($0 + 7)) AS v, id AS w FROM receipts r"
        },
        {
            "SELECT clerk AS k, issued_on AS at, n AS v, m AS w FROM receipts r LEFT JOIN LATERAL (SELECT count(*) + 1 AS n, max(amount) AS m FROM sales s JOIN products p ON p.id = product WHERE receipt = r.id AND p.id = \($0 + 7) GROUP BY receipt HAVING sum(qty) > 1) s ON true"
        },
        {
            "SELECT clerk AS k, issued_on AS at, qty AS v, s.id AS w FROM receipts r, LATERAL (SELECT qty, id FROM sales WHERE store = r.clerk AND product = \($0 + 7) ORDER BY amount, id LIMIT 1) s"
        },
        {
            "SELECT store AS k, sold_at AS at, qty AS v, lag(id) OVER (PARTITION BY store ORDER BY id) AS w FROM sales WHERE product = \($0 + 7)"
        },
        { "SELECT DISTINCT store AS k, sold_at::date AS at, qty AS v, 1 AS w FROM sales WHERE product = \($0 + 7)" },
        { _ in "SELECT * FROM report" },
    ]
    private static let lists = ["count(*)", "sum(v)", "k, sum(v), max(w)", "at::date, count(w)", "min(w), avg(v)"]

    private func statement(_ report: Int, _ dice: inout SeededGenerator) -> String {
        let variant = Int.random(in: 0..<4, using: &dice) == 0 ? Int.random(in: 1...2, using: &dice) : 0
        let list = Self.lists.randomElement(using: &dice) ?? ""
        let conditions = [
            "k = \(Int.random(in: 0...7, using: &dice))", "at >= '2026-03-\(Int.random(in: 26...31, using: &dice))'",
            "v > \(Int.random(in: 0...4, using: &dice))", "w IS NOT NULL", "k <> 5",
        ]
        let filter = (["true"] + conditions.filter { _ in Int.random(in: 0..<3, using: &dice) == 0 }).joined(
            separator: " AND ")
        let groups = list.hasPrefix("k") || list.hasPrefix("at") ? " GROUP BY 1" : ""
        return "SELECT \(list) FROM (\(Self.reports[report](variant))) r WHERE \(filter)\(groups)"
    }

    private func change(_ instance: Instance, _ dice: inout SeededGenerator) throws {
        let number = Int.random(in: 0...2, using: &dice)
        switch Int.random(in: 0..<7, using: &dice) {
        case 0:
            let rows =
                "SELECT i::INT AS id, 'brand' AS brand, ((i + \(number)) % 3)::INT AS tier FROM range(\(38 + number)) r(i)"
            try instance.publish(dataset: "products", rows)
        case 1: try instance.publish(view: "report", Self.reports[Int.random(in: 0...5, using: &dice)](number))
        case 2: instance.settings.policies["sales"] = [nil, "store = \(number)", "qty > 1 AND store <> 2"][number]
        case 3: instance.settings.policies["products"] = [nil, nil, "tier = 1"][number]
        case 4: instance.settings.timeZone = ["UTC", "UTC", "Asia/Kolkata"][number]
        case 5 where number == 0:
            instance.spareBytes = 100_000
            instance.spareBytes = nil
        default: instance.settings = Settings()
        }
    }

    @Test func storedRowsNeverChangeAnAnswer() async throws {
        var dice = SeededGenerator(seed: Seeded.seed)
        var (steps, served) = (0, 0)
        while steps < Seeded.count(600) {
            // What was evicted is not stored again for minutes, so the test starts anew from time to time.
            let instance = try Instance()
            try await CaseFile("shop.tables", instance).run()
            try instance.publish(view: "report", Self.reports[0](0))
            for report in Self.reports.indices.shuffled(using: &dice) {
                for _ in 0..<20 {
                    steps += 1
                    if Int.random(in: 0..<8, using: &dice) == 0 { try change(instance, &dice) }
                    let sql = statement(report, &dice)
                    let answer = try instance.run(sql, teaches: true)
                    let note: Comment = "seed \(Seeded.seed), step \(steps), \(instance.settings): \(sql)"
                    #expect(try answer.rows.sorted() == instance.referenceRows(sql).sorted(), note)
                    served += answer.taken.contains("stored subquery") ? 1 : 0
                    if steps % 3 == 0 { try await instance.store.catchUp() }
                }
            }
        }
        print("statements that read a stored subquery: \(served) of \(steps)")
        #expect(served * 10 > steps)
    }
}
