// A shop's page visits and the tiles of a dashboard over them, for the demo and the benchmark. The same arguments always
// give the same rows and queries. The tiles mean the same in PostgreSQL, DuckDB and ClickHouse.
package import Base
package import DuckDBKit
package import Platform

package struct SampleDashboard: Sendable {
    package struct Tile: Sendable {
        package let name: String
        package let sql: String

        package init(name: String, sql: String) { (self.name, self.sql) = (name, sql) }
    }

    package static let days = 180
    private static let firstDay = CivilDate(year: 2026, month: 1, day: 1).daysSinceEpoch
    private static let dimensions: [(name: String, values: [String])] = [
        (
            "country",
            "US DE GB FR IN BR JP CA ES IT AU NL MX SE PL KR TR CH ZA SG".split(separator: " ").map(String.init)
        ),
        ("device", ["phone", "desktop", "tablet"]),
        ("channel", ["search", "direct", "social", "email", "ads", "referral"]),
    ]

    /// Holds visits/DAY.parquet and products.parquet.
    package let folder: String
    package let rows: Int

    package init(folder: String, rows: Int) { (self.folder, self.rows) = (folder, rows) }

    /// Writes the files, unless they are there.
    package func write(_ connection: Connection) throws(LeibrixError) {
        guard !Files.exists(folder + "/products.parquet") else { return }
        try Files.createDirectory(folder + "/visits")
        for day in 0..<Self.days { try write(day: day, connection) }
        try connection.execute(
            """
            COPY (SELECT i::INT AS product_id, 'Product ' || i AS name,
                ['Books', 'Garden', 'Toys', 'Kitchen', 'Sports', 'Music', 'Office', 'Travel'][1 + i % 8] AS category
            FROM range(200) r(i)) TO \(sqlString(folder + "/products.parquet"))
            """)
    }

    package func path(ofDay day: Int) -> String { "\(folder)/visits/\(Self.date(day)).parquet" }

    /// Columns are independent of each other, and skewed towards their first values. Traffic grows, and dips each week.
    package func write(day: Int, _ connection: Connection) throws(LeibrixError) {
        let traffic = (0.8 + 0.4 * Double(day) / Double(Self.days - 1)) * ([2, 3].contains(day % 7) ? 0.8 : 1.08)
        let count = max(Int(Double(rows / Self.days) * traffic), 1)
        func draw(_ stream: Int, _ values: Int, skew: Int = 2) -> String {
            "floor(\(values) * pow(hash(i * 16 + \(stream + day << 36)) % 16777216 / 16777216, \(skew)))::INT"
        }
        let texts = Self.dimensions.enumerated().map { index, dimension in
            "[\(dimension.values.map(sqlString).joined(separator: ", "))][1 + \(draw(index, dimension.values.count))] AS \(dimension.name)"
        }
        try connection.execute(
            """
            COPY (SELECT TIMESTAMP '\(Self.date(day))' + to_microseconds(i * 86400000000 // \(count)) AS visited_at,
                \(draw(3, 1_000_000))::BIGINT AS user_id, \(texts.joined(separator: ", ")),
                '/page/' || \(draw(4, 1_000, skew: 3)) AS page, \(draw(5, 200)) AS product_id,
                50 + \(draw(6, 30_000, skew: 3)) AS duration_ms,
                (CASE WHEN \(draw(7, 10, skew: 1)) = 0 THEN 5 + \(draw(8, 40_000)) / 100 ELSE 0 END)::DECIMAL(12, 2) AS revenue
            FROM range(\(count)) r(i)) TO \(sqlString(path(ofDay: day)))
            """)
    }

    /// The statements that serve the files, and return when they are loaded.
    package var statements: [String] {
        [
            "CREATE CATALOG IF NOT EXISTS sample WITH (type = 'parquet', uri = \(sqlString("file://" + folder)))",
            "CREATE DATASET IF NOT EXISTS visits FROM sample.visits "
                + "WITH (time_column = 'visited_at', granularity = 'day', dialect = 'postgres')",
            "CREATE DATASET IF NOT EXISTS products FROM sample.products WITH (dialect = 'postgres')",
            "REFRESH DATASET visits", "REFRESH DATASET products",
        ]
    }

    /// Gives a DuckDB the same relations, each a TABLE or a VIEW.
    package func attach(to connection: Connection, as kind: String) throws(LeibrixError) {
        try connection.createSample(facts: "visits", dimension: "products", in: folder, as: kind)
    }

    package static func date(_ day: Int) -> String { CivilDate(daysSinceEpoch: firstDay + day).iso }

    /// One week to all days, and for each dimension, half of the time, one to three of its values.
    package static func filter(_ dice: inout SeededGenerator) -> String {
        func below(_ count: Int) -> Int { Int(dice.next() % UInt64(count)) }
        let length = 7 + below(days - 6)
        let start = below(days - length + 1)
        var conditions = ["visited_at >= '\(date(start))' AND visited_at < '\(date(start + length))'"]
        for (name, values) in dimensions where below(2) == 0 {
            let chosen = Set((0...below(min(3, values.count - 1))).map { _ in values[below(values.count)] })
            conditions.append("\(name) IN (\(chosen.sorted().map(sqlString).joined(separator: ", ")))")
        }
        return conditions.joined(separator: " AND ")
    }

    package static func page(where filter: String) -> [Tile] {
        func tile(_ name: String, _ items: String, _ rest: String = "", join: String = "") -> Tile {
            Tile(name: name, sql: "SELECT \(items) FROM visits \(join) WHERE \(filter) \(rest)")
        }
        let (series, top, pairs) = (
            "GROUP BY 1 ORDER BY 1", "GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10", "GROUP BY 1, 2 ORDER BY 1, 2"
        )
        return [
            tile("totals", "count(*), sum(revenue)"),
            tile("duration", "avg(duration_ms), max(duration_ms)"),
            tile("orders", "sum(CASE WHEN revenue > 0 THEN 1 ELSE 0 END), count(*)"),
            tile("daily visits", "CAST(visited_at AS date), count(*)", series),
            tile("weekly revenue", "CAST(date_trunc('week', visited_at) AS date), sum(revenue)", series),
            tile("months by channel", "CAST(date_trunc('month', visited_at) AS date), channel, sum(revenue)", pairs),
            tile("hours of the day", "extract(hour FROM visited_at), count(*)", series),
            tile("top countries", "country, sum(revenue)", top),
            tile("devices", "device, count(*), avg(duration_ms)", series),
            tile("channels by device", "channel, device, count(*)", pairs),
            tile("top pages", "page, count(*)", top),
            tile("categories", "category, sum(revenue)", top, join: "JOIN products USING (product_id)"),
            tile("users", "count(DISTINCT user_id)"),
            tile("users by device", "device, count(DISTINCT user_id)", series),
            tile("latest visits", "user_id, country, page, revenue", "ORDER BY visited_at DESC LIMIT 20"),
        ]
    }
}
