// The events of a product with many customers: 17 columns over 180 days, in time order. The same row count always gives
// the same rows. A session has one user, and a user one account; users and accounts grow with the rows.
package import Base
package import DuckDBKit
internal import Platform

package struct EventSample: Sendable {
    /// A column whose values are `prefix` and a number below `count`: a uniform fraction to the power of `skew`.
    struct SkewedColumn: Sendable {
        let name: String
        let prefix: String
        let count: Int
        let skew: Int
        /// What determines the value: the event, its session or its user.
        let owner: String
    }

    static let days = 180
    static let firstDay = CivilDate(year: 2026, month: 1, day: 1).daysSinceEpoch
    static let accountSkew = 2
    /// The columns that a page can filter by.
    static let controls = [
        SkewedColumn(name: "device", prefix: "device-", count: 3, skew: 2, owner: "visit"),
        SkewedColumn(name: "os", prefix: "os-", count: 6, skew: 2, owner: "visit"),
        SkewedColumn(name: "channel", prefix: "channel-", count: 10, skew: 2, owner: "visit"),
        SkewedColumn(name: "browser", prefix: "browser-", count: 12, skew: 2, owner: "visit"),
        SkewedColumn(name: "app_version", prefix: "version-", count: 40, skew: 3, owner: "visit"),
        SkewedColumn(name: "country", prefix: "country-", count: 60, skew: 3, owner: "visitor"),
        SkewedColumn(name: "campaign", prefix: "campaign-", count: 300, skew: 3, owner: "visit"),
        SkewedColumn(name: "city", prefix: "city-", count: 2_000, skew: 3, owner: "visitor"),
        SkewedColumn(name: "page", prefix: "/page/", count: 5_000, skew: 4, owner: "i"),
    ]
    private static let dayMicros = 86_400_000_000
    private static let products = 2_000

    /// Holds events/DAY.parquet and items.parquet.
    package let folder: String
    package let rows: Int

    package init(folder: String, rows: Int) { (self.folder, self.rows) = (folder, max(rows, Self.days)) }

    /// 5,000 for 20 million rows.
    package var accounts: Int { max(rows / 4_000, 2) }

    /// In Unix seconds: no event is later.
    package static var end: Int { (firstDay + days) * 86_400 }

    /// Writes the files, unless they are there.
    package func write(_ connection: Connection) throws(LeibrixError) {
        guard !Files.exists(folder + "/items.parquet") else { return }
        try Files.createDirectory(folder + "/events")
        let stepMicros = Self.days * Self.dayMicros / rows
        func firstRow(_ day: Int) -> Int { min((day * Self.dayMicros + stepMicros - 1) / stepMicros, rows) }
        for day in 0..<Self.days {
            let path = "\(folder)/events/\(CivilDate(daysSinceEpoch: Self.firstDay + day).iso).parquet"
            let query = events(firstRow(day)..<firstRow(day + 1), stepMicros: stepMicros)
            try connection.execute("COPY (\(query)) TO \(sqlString(path))")
        }
        try connection.execute(
            """
            COPY (SELECT i::INT AS product_id, 'Product ' || i AS name, 'category-' || i % 24 AS category
            FROM range(\(Self.products)) r(i)) TO \(sqlString(folder + "/items.parquet"))
            """)
    }

    /// A session has four events on average, among those of about a hundred other sessions.
    private func events(_ range: Range<Int>, stepMicros: Int) -> String {
        func draw(_ owner: String, _ stream: Int, _ count: Int, skew: Int) -> String {
            "floor(\(count) * pow(hash(\(owner) * 16 + \(stream)) % 16777216 / 16777216, \(skew)))::BIGINT"
        }
        let controls = Self.controls.enumerated().map { index, column in
            "'\(column.prefix)' || \(draw(column.owner, 3 + index, column.count, skew: column.skew)) AS \(column.name)"
        }
        return """
            SELECT i AS event_id,
                to_timestamp(\(Self.firstDay * 86_400)) + to_microseconds(i * \(stepMicros)) AS occurred_at,
                \(draw("visitor", 2, accounts, skew: Self.accountSkew))::INT AS account,
                md5(visitor::TEXT)::UUID AS user_id, (hash(visit) >> 1)::BIGINT AS session_id,
                \(controls.joined(separator: ", ")),
                \(draw("i", 12, Self.products, skew: 2))::INT AS product_id,
                (20 + \(draw("i", 13, 30_000, skew: 4)))::INT AS latency_ms,
                (CASE WHEN \(draw("i", 14, 10, skew: 1)) = 0 THEN 5 + \(draw("i", 15, 40_000, skew: 2)) / 100
                    ELSE 0 END)::DECIMAL(12, 2) AS revenue
            FROM (SELECT i, visit, \(draw("visit", 1, rows / 20, skew: 2)) AS visitor
                FROM (SELECT i, (i + \(draw("i", 0, 400, skew: 1))) // 4 AS visit
                    FROM range(\(range.lowerBound), \(range.upperBound)) r(i)))
            """
    }

    /// The statements that serve the files, and return when they are loaded.
    package var statements: [String] { statements(events: nil, items: nil) }

    /// With further options for each of the two datasets.
    package func statements(events: String?, items: String?) -> [String] {
        [
            "CREATE CATALOG IF NOT EXISTS product "
                + "WITH (type = 'parquet', uri = \(sqlString("file://" + folder)), dialect = 'postgres')",
            "CREATE DATASET IF NOT EXISTS events FROM product.events "
                + "WITH (time_column = 'occurred_at', granularity = 'day'\(events.map { ", " + $0 } ?? ""))",
            "CREATE DATASET IF NOT EXISTS items FROM product.items\(items.map { " WITH (\($0))" } ?? "")",
            "REFRESH DATASET events", "REFRESH DATASET items",
        ]
    }

    /// Gives a DuckDB the same relations, each a TABLE or a VIEW.
    package func attach(to connection: Connection, as kind: String) throws(LeibrixError) {
        try connection.createSample(facts: "events", dimension: "items", in: folder, as: kind)
    }
}
