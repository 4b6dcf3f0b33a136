// The sample dashboard's tiles: at the source, on a dataset that nobody has queried, and once the server has learned
// from page loads with other filters.
internal import Base
internal import Columnar
internal import DuckDBKit
internal import Platform

extension Demo {
    private static let visitsPerScale = 10_000_000.0
    private static let learnedPages = 15

    /// Returns whether all answers equal the source's.
    func showDashboard(_ client: DemoClient, _ progress: DemoProgress) throws(LeibrixError) -> Bool {
        let rows = Int((Double(lake.scale) ?? 1) * Self.visitsPerScale)
        let sample = SampleDashboard(folder: "\(lake.directory)/dashboard-sf\(lake.scale)", rows: rows)
        progress.line("\nA dashboard over about \(grouped(rows)) page visits, as Parquet files in \(sample.folder).\n")
        progress.status("writing and loading visits ..")
        let source = try Database(
            DatabaseConfiguration(threads: configuration.threads, memoryLimit: configuration.memory)
        ).connect()
        try sample.write(source)
        try sample.attach(to: source, as: "VIEW")
        for sql in sample.statements { try client.run(sql) }
        let range = "visited_at >= '\(SampleDashboard.date(30))'"
        var firstMS: [Double] = []
        for tile in SampleDashboard.page(where: range + " AND country IN ('GB', 'FR', 'IN', 'JP')") {
            firstMS.append(try best(of: 1) { () throws(LeibrixError) in try client.run(tile.sql) })
        }
        progress.status("learning from \(Self.learnedPages) page loads ..")
        var dice = SeededGenerator(seed: 1)
        for _ in 0..<Self.learnedPages {
            for tile in SampleDashboard.page(where: SampleDashboard.filter(&dice)) { try client.run(tile.sql) }
        }
        try SampleDashboard.waitForRollups(client.rows)
        progress.line("tile                 source ms    first ms  learned ms  route")
        progress.line("------------------  ----------  ----------  ----------  --------")
        var allEqual = true
        for (tile, first) in zip(
            SampleDashboard.page(where: range + " AND country IN ('DE', 'BR', 'CA', 'ES')"), firstMS)
        {
            var (there, here): ([[Value]], [[String?]]) = ([], [])
            let sourceMS = try best(of: 2) { () throws(LeibrixError) in there = try source.rows(tile.sql) }
            let learnedMS = try best(of: 1) { () throws(LeibrixError) in here = try client.rows(tile.sql) }
            let last = "SELECT route FROM leibrix.queries WHERE snapshot IS NOT NULL ORDER BY query_id DESC LIMIT 1"
            let route = try client.rows(last).first?[0] ?? ""
            let isEqual = AnswerComparison.areEqual(there, here)
            allEqual = allEqual && isEqual
            let times = [sourceMS, first, learnedMS].map { padLeft(decimal($0, 1), 12) }.joined()
            progress.line(padRight(tile.name, 18) + times + "  " + route + (isEqual ? "" : "  DIFFERENT"))
        }
        progress.line(
            "\nFirst: before any other query of this run. Learned: with a filter that was never asked before.")
        return allEqual
    }
}
