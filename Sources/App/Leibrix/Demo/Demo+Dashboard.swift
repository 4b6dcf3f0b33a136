// The wide and the customer page: each tile at the source, on its first run here, and once the server has learned from
// page loads with other filters.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform
internal import SampleDashboards

extension Demo {
    private static let rowsPerScale = 2_000_000.0

    /// Returns whether all answers equal the source's.
    func showDashboard(_ client: DemoClient, _ progress: DemoProgress) throws(LeibrixError) -> Bool {
        let rows = Int((Double(lake.scale) ?? 1) * Self.rowsPerScale)
        let events = EventSample(folder: "\(lake.directory)/events-sf\(lake.scale)", rows: rows)
        // The console's sample dashboard reads these.
        let visits = SampleDashboard(folder: "\(lake.directory)/dashboard-sf\(lake.scale)", rows: rows)
        progress.line(
            "\nTwo dashboard pages over \(grouped(events.rows)) events, as Parquet files in \(events.folder).")
        progress.status("writing and loading events ..")
        let source = try Database(
            DatabaseConfiguration(threads: configuration.threads, memoryLimit: configuration.memory)
        ).connect()
        try events.write(source)
        try visits.write(source)
        try events.attach(to: source, as: "VIEW")
        for sql in events.statements + visits.statements { try client.run(sql) }
        var allEqual = true
        for kind in EventPage.Kind.allCases {
            let isEqual = try show(kind, of: events, source, client, progress)
            allEqual = allEqual && isEqual
        }
        progress.line(
            "\nSource: DuckDB over the files. First: the first page load, with other filters. "
                + "Learned: after \(EventPage.learningLoads) page loads, with filters that none of them had.")
        return allEqual
    }

    private func show(
        _ kind: EventPage.Kind, of events: EventSample, _ source: Connection, _ client: DemoClient,
        _ progress: DemoProgress
    ) throws(LeibrixError) -> Bool {
        let loads = EventPage.loads(kind, of: events, count: EventPage.learningLoads + 1)
        let shown = loads[EventPage.learningLoads]
        progress.status("learning from \(EventPage.learningLoads) page loads ..")
        var firstMS: [Double] = []
        for tile in loads[0].tiles() {
            firstMS.append(try best(of: 1) { () throws(LeibrixError) in try client.run(tile.sql) })
        }
        for tile in loads[1..<EventPage.learningLoads].flatMap({ $0.tiles() }) { try client.run(tile.sql) }
        try DerivedData.waitUntilBuilt(client.rows)

        let rule = "------------------  ----------  ----------  ----------  --------"
        func line(_ name: String, _ times: [Double]) -> String {
            padRight(name, 18) + times.map { padLeft(decimal($0, 1), 12) }.joined()
        }
        progress.line("\nThe \(kind.rawValue) page, WHERE \(shown.filter())\n")
        progress.line("tile                 source ms    first ms  learned ms  route\n" + rule)
        var (allEqual, totalMS) = (true, [0.0, 0, 0])
        for (tile, first) in zip(shown.tiles(), firstMS) {
            var (there, here): ([[Value]], [[String?]]) = ([], [])
            let asText = "SELECT COLUMNS(*)::VARCHAR FROM (\(tile.sql))"
            let sourceMS = try best(of: 1) { () throws(LeibrixError) in there = try source.rows(asText) }
            let learnedMS = try best(of: 1) { () throws(LeibrixError) in here = try client.rows(tile.sql) }
            let last = "SELECT route FROM leibrix.queries WHERE snapshot IS NOT NULL ORDER BY query_id DESC LIMIT 1"
            let route = try client.rows(last).first?[0] ?? ""
            let isEqual = AnswerComparison.areEqual(there, here)
            allEqual = allEqual && isEqual
            let times = [sourceMS, first, learnedMS]
            totalMS = zip(totalMS, times).map { $0 + $1 }
            progress.line(line(tile.name, times) + "  " + route + (isEqual ? "" : "  DIFFERENT"))
        }
        progress.line(rule + "\n" + line("page", totalMS))
        return allEqual
    }
}
