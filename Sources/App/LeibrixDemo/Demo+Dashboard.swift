// A report, the wide page and the web page: each tile at the source, on its first run here, and once the server has learned from page
// loads with other filters.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SampleDashboards
internal import ServerConfiguration

/// A page that the server has learned from, and the load of it that is shown.
private struct LearnedPage {
    var title: String
    var tiles: [SampleDashboard.Tile]
    /// The same in DuckDB's spelling.
    var sourceTiles: [SampleDashboard.Tile]
    /// Of each tile in the first page load.
    var firstMS: [Double]
}

extension Demo {
    private static let rowsPerScale = 2_000_000.0
    private static let visitorsPerScale = 150_000.0

    /// Returns whether all answers equal the source's.
    func showDashboard(_ client: DemoClient, _ progress: DemoProgress) throws(LeibrixError) -> Bool {
        let settings = DatabaseConfiguration(threads: configuration.threads, memoryLimit: configuration.memory)
        let source = try Database(settings).connect()
        // Answers are compared as text, which shows times in the session's zone.
        try source.execute("SET TimeZone = 'UTC'")
        try client.run("SET TimeZone = 'UTC'")
        // First, so that its subquery is stored while the pages' rows are written.
        let report = try learnReport(client, progress)
        let wide = try learnWidePage(source, client, progress)
        let web = try learnWebPage(settings, source, client, progress)
        try DerivedData.waitUntilBuilt(client.rows)
        let isWideEqual = try show(wide, source, client, progress)
        let isWebEqual = try show(web, source, client, progress)
        let isReportEqual = try show(report, try sourceConnection(client), client, progress)
        progress.line(
            "\nSource: DuckDB over the files. First: the first page load, with other filters. "
                + "Learned: after \(EventPage.learningLoads) loads of the wide page, \(WebPage.loads.count - 1) "
                + "of the web page and 2 of the report, with filters that none of them had.")
        return isWideEqual && isWebEqual && isReportEqual
    }

    /// No rollup can serve it, since its groups are above a window over all orders.
    private func learnReport(_ client: DemoClient, _ progress: DemoProgress) throws(LeibrixError) -> LearnedPage {
        let loads = ["1995-01-01", "1996-01-01", "1997-01-01"].map { since in
            let sql = """
                SELECT segment, count(*), sum(price), sum(days_since_last), max(days_since_last) FROM (
                    SELECT c_mktsegment AS segment, o_totalprice AS price, o_orderdate AS day, o_orderdate
                        - lag(o_orderdate) OVER (PARTITION BY o_custkey ORDER BY o_orderdate) AS days_since_last
                    FROM orders JOIN customer ON c_custkey = o_custkey) repeated
                WHERE day >= DATE '\(since)' GROUP BY segment
                """
            return [SampleDashboard.Tile(name: "repeat orders", sql: sql)]
        }
        return LearnedPage(
            title: "A report over a subquery that finds each customer's previous order, since 1997", tiles: loads[2],
            sourceTiles: loads[2], firstMS: try learn(from: loads.dropLast(), client, progress))
    }

    private func learnWidePage(
        _ source: Connection, _ client: DemoClient, _ progress: DemoProgress
    ) throws(LeibrixError) -> LearnedPage {
        let rows = Int((Double(lake.scale) ?? 1) * Self.rowsPerScale)
        let events = EventSample(folder: "\(lake.directory)/events-sf\(lake.scale)", rows: rows)
        // The console's sample dashboard reads these.
        let visits = SampleDashboard(folder: "\(lake.directory)/dashboard-sf\(lake.scale)", rows: rows)
        progress.line("\nThe wide page reads \(grouped(events.rows)) events, as Parquet files in \(events.folder).")
        progress.status("writing and loading events ..")
        try events.write(source)
        try visits.write(source)
        try events.attach(to: source, as: "VIEW")
        for sql in events.statements + visits.statements { try client.run(sql) }
        let loads = EventPage.loads(.wide, of: events, count: EventPage.learningLoads + 1)
        let shown = loads[EventPage.learningLoads]
        let firstMS = try learn(from: loads.dropLast().map { $0.tiles() }, client, progress)
        return LearnedPage(
            title: "The wide page, WHERE \(shown.filter())", tiles: shown.tiles(), sourceTiles: shown.tiles(),
            firstMS: firstMS)
    }

    private func learnWebPage(
        _ settings: DatabaseConfiguration, _ source: Connection, _ client: DemoClient, _ progress: DemoProgress
    ) throws(LeibrixError) -> LearnedPage {
        let visitors = Int((Double(lake.scale) ?? 1) * Self.visitorsPerScale)
        let web = WebSample(folder: "\(lake.directory)/web-sf\(lake.scale)", visitors: visitors)
        progress.line("The web page joins \(grouped(web.visitors)) visitors to their hits, in \(web.folder).")
        progress.status("writing and loading hits ..")
        try web.write(settings)
        try web.attach(to: source)
        for sql in web.statements { try client.run(sql) }
        let shown = WebPage.loads[WebPage.loads.count - 1]
        let firstMS = try learn(from: WebPage.loads.dropLast().map { $0.tiles() }, client, progress)
        return LearnedPage(
            title: "The web page, WHERE \(shown.filter)", tiles: shown.tiles(), sourceTiles: shown.tiles(.duckDB),
            firstMS: firstMS)
    }

    /// Returns the times of the first load's tiles.
    private func learn(
        from loads: [[SampleDashboard.Tile]], _ client: DemoClient, _ progress: DemoProgress
    ) throws(LeibrixError) -> [Double] {
        progress.status("learning from \(loads.count) page loads ..")
        var firstMS: [Double] = []
        for tile in loads[0] {
            firstMS.append(try best(of: 1) { () throws(LeibrixError) in try client.run(tile.sql) })
        }
        for tile in loads.dropFirst().joined() { try client.run(tile.sql) }
        return firstMS
    }

    private func show(
        _ page: LearnedPage, _ source: Connection, _ client: DemoClient, _ progress: DemoProgress
    ) throws(LeibrixError) -> Bool {
        let rule = "------------------  ----------  ----------  ----------  --------"
        func line(_ name: String, _ times: [Double]) -> String {
            padRight(name, 18) + times.map { padLeft(decimal($0, 1), 12) }.joined()
        }
        progress.line("\n\(page.title)\n")
        progress.line("tile                 source ms    first ms  learned ms  route\n" + rule)
        var (allEqual, totalMS) = (true, [0.0, 0, 0])
        for (index, tile) in page.tiles.enumerated() {
            var (there, here): ([[Value]], [[String?]]) = ([], [])
            let asText = "SELECT COLUMNS(*)::VARCHAR FROM (\(page.sourceTiles[index].sql))"
            let sourceMS = try best(of: 1) { () throws(LeibrixError) in there = try source.rows(asText) }
            let learnedMS = try best(of: 1) { () throws(LeibrixError) in here = try client.rows(tile.sql) }
            let last = """
                SELECT CASE WHEN fast_paths LIKE '%stored subquery%' THEN 'stored subquery' ELSE route END
                FROM leibrix.queries WHERE snapshot IS NOT NULL ORDER BY query_id DESC LIMIT 1
                """
            let route = try client.rows(last).first?[0] ?? ""
            let isEqual = AnswerComparison.areEqual(there, here)
            allEqual = allEqual && isEqual
            let times = [sourceMS, page.firstMS[index], learnedMS]
            totalMS = zip(totalMS, times).map { $0 + $1 }
            progress.line(line(tile.name, times) + "  " + route + (isEqual ? "" : "  DIFFERENT"))
        }
        progress.line(rule + "\n" + line("page", totalMS))
        return allEqual
    }
}
