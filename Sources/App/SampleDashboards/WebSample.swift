// The tables of a web analytics product: hits, visitors and the properties of actions, related by uuids. The rows are
// those of the workload `web` in benchmarks/applications; a test compares the statements.
package import Base
package import DuckDBKit
internal import Platform

package struct WebSample: Sendable {
    /// The three largest sites: the MD5 of s0, s1 and s2. The first has a third of the visitors.
    package static let sites = [
        "0b1cdc9f-e1f9-29e4-69c5-a54ffe0b2ed5", "8ddf8780-39b7-0767-c4a5-bcf4f0c4f65e",
        "fac98944-7cad-2edb-c89f-bcba70003b36",
    ]
    /// No visit begins later than this day's first second.
    static let endDay = CivilDate(year: 2026, month: 6, day: 30).daysSinceEpoch
    private static let visitorsMin = 1_000

    /// Holds hits.parquet, props.parquet and visitors.parquet.
    package let folder: String
    package let visitors: Int

    package init(folder: String, visitors: Int) {
        (self.folder, self.visitors) = (folder, max(visitors, Self.visitorsMin))
    }

    /// Writes the files, unless they are there.
    package func write(_ configuration: DatabaseConfiguration) throws(LeibrixError) {
        guard !Files.exists(path("visitors")) else { return }
        try Files.createDirectory(folder)
        // A database of its own, so that the intermediate tables are freed afterwards.
        let connection = try Database(configuration).connect()
        for sql in intermediates { try connection.execute(sql) }
        for table in Self.tables { try connection.execute("COPY (\(table.select)) TO \(sqlString(path(table.name)))") }
    }

    /// The statements that serve the files, and return when they are loaded.
    package var statements: [String] {
        let monthly = "WITH (time_column = 'ts', granularity = 'month')"
        return [
            "CREATE CATALOG IF NOT EXISTS web "
                + "WITH (type = 'parquet', uri = \(sqlString("file://" + folder)), dialect = 'postgres')",
            "CREATE DATASET IF NOT EXISTS hits FROM web.hits \(monthly)",
            "CREATE DATASET IF NOT EXISTS props FROM web.props \(monthly)",
            "CREATE DATASET IF NOT EXISTS visitors FROM web.visitors",
            "REFRESH DATASET hits", "REFRESH DATASET props", "REFRESH DATASET visitors",
        ]
    }

    /// Gives a DuckDB the same relations, as views of the files.
    package func attach(to connection: Connection) throws(LeibrixError) {
        for table in Self.tables {
            try connection.execute("CREATE VIEW \(table.name) AS FROM read_parquet(\(sqlString(path(table.name))))")
        }
    }

    private func path(_ table: String) -> String { "\(folder)/\(table).parquet" }

    /// The last one's file marks the sample as complete.
    package static let tables: [(name: String, select: String)] = [
        (
            "hits",
            """
            SELECT id, site, visitor, visit, "at" AS ts, path, referrer, medium, kind, name FROM events ORDER BY ts
            """
        ),
        (
            "props",
            """
            SELECT id AS hit, site, "at" AS ts, ['plan', 'button', 'value'][k + 1] AS key,
                'x' || \(pick(40, "id, k", 15, skew: 3)) AS val
            FROM events, range(3) t(k) WHERE kind = 2 AND hash(id, k) % 3 > 0 ORDER BY ts
            """
        ),
        ("visitors", "SELECT * EXCLUDE (i) FROM people"),
    ]

    /// What the tables are selected from.
    package var intermediates: [String] { [Self.people(visitors), Self.events] }

    private static func people(_ count: Int) -> String {
        """
        CREATE TABLE people AS
        SELECT i, md5('v' || i)::uuid AS visitor, md5('s' || \(pick(200, "i", 1, skew: 5)))::uuid AS site,
            TIMESTAMPTZ '2026-01-01 00:00:00+00' + to_seconds(i * 15552000 // \(count)) AS first_seen,
            'b' || \(pick(14, "i", 2, skew: 3)) AS browser, 'o' || \(pick(9, "i", 3, skew: 2)) AS os,
            ['desktop', 'mobile', 'laptop', 'tablet'][1 + \(pick(4, "i", 4, skew: 2))] AS device,
            'c' || \(pick(150, "i", 5, skew: 4)) AS country, 'town' || \(pick(9_000, "i", 6, skew: 3)) AS city,
            ['en-US', 'de-DE', 'en-GB', 'fr', 'zh-CN'][1 + \(pick(5, "i", 7, skew: 2))] AS lang
        FROM range(\(count)) t(i)
        """
    }

    /// Hit k of visit n of visitor i. Hits of kind 2 are actions, the others page views.
    private static var events: String {
        let (visit, hit) = ("i, n", "i, n, k")
        return """
            CREATE TABLE events AS
            SELECT md5(i || '.' || n || '.' || k)::uuid AS id, site, visitor, md5(i || '.' || n)::uuid AS visit,
                began + to_milliseconds(k * 40000 + (hash(i, n, k) % 30000)::int) AS at,
                '/p/' || \(pick(3_000, hit, 8, skew: 6)) AS path,
                CASE WHEN k = 0 AND \(fraction(visit, 9)) < .6
                    THEN ['google.com', 'bing.com', 'facebook.com', 't.co', 'mail.example'][1 + (hash(i, n) % 5)::int]
                    WHEN k = 0 AND \(fraction(visit, 9)) < .8 THEN 'r' || hash(i, n, 1) % 4000 || '.example'
                    ELSE '' END AS referrer,
                CASE WHEN \(fraction(visit, 10)) < .1
                    THEN ['cpc', 'email', 'social', 'affiliate'][1 + (hash(i, n, 2) % 4)::int] ELSE '' END AS medium,
                CASE WHEN \(fraction(hit, 11)) < .15 THEN 2 ELSE 1 END AS kind,
                CASE WHEN \(fraction(hit, 11)) < .15 THEN 'act' || \(pick(20, hit, 12, skew: 2)) END AS name
            FROM (SELECT *, unnest(range(1 + \(pick(12, visit, 13, skew: 3)))) AS k
                FROM (SELECT *,
                        first_seen + to_seconds(CASE WHEN n = 0 THEN 0 ELSE (hash(i, n) % 2500000)::int END) AS began
                    FROM (SELECT *, unnest(range(1 + \(pick(6, "i", 14, skew: 4)))) AS n FROM people)))
            WHERE began < '\(CivilDate(daysSinceEpoch: endDay).iso) 00:00:00+00'
            """
    }

    /// SQL for a repeatable random number from 0 to 1. A higher `skew` makes small ones more frequent.
    private static func fraction(_ key: String, _ stream: Int, skew: Int = 1) -> String {
        "pow(hash(\(key), \(stream)) % 1000000 / 1000000, \(skew))"
    }

    /// The same for an integer below `count`.
    private static func pick(_ count: Int, _ key: String, _ stream: Int, skew: Int) -> String {
        "floor(\(count) * \(fraction(key, stream, skew: skew)))::int"
    }
}
