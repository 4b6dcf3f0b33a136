// One load of a web analytics page over `WebSample`: a site, a period, perhaps a filter, and 16 tiles. The tiles are
// those of the workload `web` in benchmarks/applications; a test compares their SQL.
internal import Base

package struct WebPage: Sendable {
    /// The expressions that DuckDB spells differently from PostgreSQL.
    package struct Dialect: Sendable {
        package static let postgres = Dialect(
            dayText: "to_char(date_trunc('day', \(WebPage.localTime)), 'YYYY-MM-DD HH24:00:00')",
            hourText: "to_char((\(WebPage.localTime)), 'HH24')")
        package static let duckDB = Dialect(
            dayText: "strftime(date_trunc('day', \(WebPage.localTime)), '%Y-%m-%d %H:00:00')",
            hourText: "strftime((\(WebPage.localTime)), '%H')")

        let dayText: String
        let hourText: String
        var weekHour: String { "concat(extract(dow FROM (\(WebPage.localTime))), ':', \(hourText))" }
    }

    /// The demo's loads. The first and the last are of the largest site, so that their times can be compared.
    package static let loads = [
        WebPage(site: 0, days: 60),
        WebPage(site: 1, days: 7, condition: " AND h.path = '/p/1'"),
        WebPage(site: 0, days: 30, condition: " AND v.country = 'c0'"),
        WebPage(site: 2, days: 30, condition: " AND v.device = 'mobile'"),
        WebPage(site: 0, days: 90),
    ]

    private static let localTime = "h.ts AT TIME ZONE 'Europe/Berlin'"
    private static let localDate = "(\(localTime))::date"
    private static let seconds = "floor(extract(epoch FROM (t1 - t0)))"
    private static let visitorJoin = "JOIN visitors v ON v.visitor = h.visitor AND v.site = h.site"

    /// The site and the time range, of the hits `h`.
    private let period: String
    private let propsPeriod: String
    /// The join that the filter needs, if any.
    private let join: String
    /// The period and the page's condition.
    package let filter: String

    /// - Parameter condition: empty, or ` AND ` and a test of the hits `h` or their visitors `v`.
    package init(site: String, start: String, condition: String) {
        let end = CivilDate(daysSinceEpoch: WebSample.endDay).iso
        func range(_ table: String) -> String {
            "\(table).site = '\(site)' AND \(table).ts BETWEEN '\(start)+00' AND '\(end) 00:00:00+00'"
        }
        period = range("h")
        propsPeriod = range("p")
        join = condition.hasPrefix(" AND v.") ? Self.visitorJoin : ""
        filter = range("h") + condition
    }

    private init(site: Int, days: Int, condition: String = "") {
        let start = CivilDate(daysSinceEpoch: WebSample.endDay - days).iso + " 09:30:00"
        self.init(site: WebSample.sites[site], start: start, condition: condition)
    }

    package func tiles(_ dialect: Dialect = .postgres) -> [SampleDashboard.Tile] {
        trafficTiles(dialect) + sourceAndActionTiles(dialect) + visitorTiles()
    }

    private func tile(_ name: String, _ sql: String) -> SampleDashboard.Tile {
        SampleDashboard.Tile(name: name, sql: sql)
    }

    private func trafficTiles(_ dialect: Dialect) -> [SampleDashboard.Tile] {
        [
            tile(
                "totals",
                """
                SELECT coalesce(sum(n), 0)::bigint, count(DISTINCT visitor), count(DISTINCT visit),
                    sum(CASE WHEN n = 1 THEN 1 ELSE 0 END), sum(\(Self.seconds))
                FROM (SELECT h.visitor, h.visit, count(*) AS n, min(h.ts) AS t0, max(h.ts) AS t1 FROM hits h \(join)
                    WHERE \(filter) AND h.kind <> 2 GROUP BY 1, 2) AS t
                """),
            tile(
                "views by day",
                """
                SELECT \(dialect.dayText) AS x, count(*) FROM hits h \(join) WHERE \(filter) AND h.kind <> 2
                GROUP BY 1 ORDER BY 1
                """),
            tile(
                "visitors by day",
                """
                SELECT \(dialect.dayText) AS x, count(DISTINCT h.visitor) FROM hits h \(join)
                WHERE \(filter) AND h.kind <> 2
                GROUP BY 1 ORDER BY 1
                """),
            tile(
                "paths",
                """
                SELECT h.path, count(DISTINCT h.visitor) AS y FROM hits h \(join)
                WHERE \(filter) AND h.kind <> 2 AND h.path <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
                """),
            tile(
                "referrers",
                """
                SELECT h.referrer, count(DISTINCT h.visitor) AS y FROM hits h \(join)
                WHERE \(filter) AND h.kind <> 2 AND h.referrer <> '' GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
                """),
            tile(
                "browsers",
                """
                SELECT v.browser, count(DISTINCT h.visitor) AS y FROM hits h \(Self.visitorJoin)
                WHERE \(filter) AND h.kind <> 2
                GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
                """),
            tile(
                "cities",
                """
                SELECT v.city, count(DISTINCT h.visitor) AS y, v.country FROM hits h \(Self.visitorJoin)
                WHERE \(filter) AND h.kind <> 2 GROUP BY 1, 3 ORDER BY 2 DESC, 1, 3 LIMIT 10
                """),
        ]
    }

    private func sourceAndActionTiles(_ dialect: Dialect) -> [SampleDashboard.Tile] {
        [
            tile(
                "entry pages",
                """
                SELECT x.path, count(DISTINCT h.visitor) AS y FROM hits h \(join)
                JOIN (SELECT DISTINCT ON (visit) visit, path FROM hits h WHERE \(period) AND kind <> 2
                    ORDER BY visit, ts) x ON x.visit = h.visit
                WHERE \(filter) AND h.kind <> 2 GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
                """),
            tile(
                "channels",
                """
                SELECT CASE WHEN h.referrer = '' AND h.medium = '' THEN 'direct' WHEN h.medium ILIKE '%cpc%' THEN 'paid'
                    WHEN h.referrer ILIKE '%google.%' OR h.referrer ILIKE '%bing.%' OR h.referrer ILIKE '%duck%'
                        THEN 'search'
                    WHEN h.referrer ILIKE '%facebook.%' OR h.referrer ILIKE '%t.co%' OR h.medium ILIKE '%social%'
                        THEN 'social'
                    WHEN h.referrer ILIKE '%mail.%' OR h.medium ILIKE '%mail%' THEN 'mail' ELSE 'other' END AS x,
                    count(DISTINCT h.visitor)
                FROM hits h \(join) WHERE \(filter) AND h.kind <> 2 GROUP BY 1 ORDER BY 1
                """),
            tile(
                "week heat map",
                """
                SELECT \(dialect.weekHour) AS x, count(DISTINCT h.visitor) FROM hits h \(join)
                WHERE \(filter) AND h.kind <> 2
                GROUP BY 1 ORDER BY 1
                """),
            tile(
                "actions",
                """
                SELECT h.name, \(dialect.dayText) AS x, count(*) FROM hits h \(join) WHERE \(filter) AND h.kind = 2
                GROUP BY 1, 2 ORDER BY 2, 1
                """),
            tile(
                "properties",
                """
                SELECT p.val, count(*) AS y FROM hits h \(join) JOIN props p ON p.hit = h.id
                WHERE \(filter) AND \(propsPeriod) AND p.key = 'plan' AND h.name = 'act0'
                GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT 10
                """),
        ]
    }

    private func visitorTiles() -> [SampleDashboard.Tile] {
        [
            tile(
                "visitor list",
                """
                SELECT v.visitor, v.browser, v.city, max(h.ts) AS latest, count(DISTINCT h.visit),
                    sum(CASE WHEN h.kind = 1 THEN 1 ELSE 0 END)
                FROM hits h \(Self.visitorJoin) WHERE \(filter) GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1 LIMIT 20
                """),
            tile(
                "funnel",
                """
                WITH a AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM hits h \(join)
                        WHERE \(filter) AND h.path = '/p/0'),
                    b AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM a JOIN hits h ON h.visitor = a.visitor
                        WHERE \(period) AND h.path = '/p/1' AND h.ts BETWEEN a.ts AND a.ts + INTERVAL '60 minute'),
                    c AS (SELECT DISTINCT h.visitor AS visitor, h.ts AS ts FROM b JOIN hits h ON h.visitor = b.visitor
                        WHERE \(period) AND h.name = 'act0' AND h.ts BETWEEN b.ts AND b.ts + INTERVAL '60 minute')
                SELECT * FROM (SELECT 1 AS step, count(DISTINCT visitor) FROM a
                    UNION ALL SELECT 2, count(DISTINCT visitor) FROM b
                    UNION ALL SELECT 3, count(DISTINCT visitor) FROM c) t
                ORDER BY 1
                """),
            tile(
                "retention",
                """
                WITH first AS (SELECT h.visitor AS visitor, min(\(Self.localDate)) AS d FROM hits h \(join)
                        WHERE \(filter) GROUP BY 1),
                    back AS (SELECT DISTINCT h.visitor AS visitor, first.d AS d, \(Self.localDate) - first.d AS n
                        FROM hits h JOIN first ON first.visitor = h.visitor WHERE \(period))
                SELECT d, n, count(*) FROM back WHERE n <= 31 GROUP BY 1, 2 ORDER BY 1, 2
                """),
            tile(
                "journeys",
                """
                WITH s AS (SELECT h.visit AS visit, h.path AS path,
                            row_number() OVER (PARTITION BY h.visit ORDER BY h.ts) AS n
                        FROM hits h \(join) WHERE \(filter)),
                    p AS (SELECT visit, max(CASE WHEN n = 1 THEN path END) AS a,
                            max(CASE WHEN n = 2 THEN path END) AS b, max(CASE WHEN n = 3 THEN path END) AS c
                        FROM s GROUP BY 1)
                SELECT a, b, c, count(*) FROM p GROUP BY 1, 2, 3 ORDER BY 4 DESC, 1, 2, 3 LIMIT 20
                """),
        ]
    }
}
