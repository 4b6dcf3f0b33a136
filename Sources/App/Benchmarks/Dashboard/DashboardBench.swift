// The sample dashboard over the wire, with default settings, beside DuckDB and ClickHouse in-process on their own tables.
// All three get the same page loads to warm up, and are then timed once on each query of other page loads.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Leibrix
internal import Platform
internal import PostgresClient

struct DashboardBench {
    private typealias Tile = SampleDashboard.Tile

    private let context: BenchContext
    private let learning: [Tile]
    private let measured: [Tile]
    private var figures: [BenchFigure] = []

    private init(_ context: BenchContext) {
        self.context = context
        var dice = SeededGenerator(seed: 1)
        func pages(_ count: Int) -> [Tile] {
            (0..<count).flatMap { _ in SampleDashboard.page(where: SampleDashboard.filter(&dice)) }
        }
        (learning, measured) = context.scale < 0.1 ? (pages(1), pages(1)) : (pages(15), pages(10 * context.rounds))
    }

    static func run(_ context: BenchContext) throws -> BenchReport {
        var bench = DashboardBench(context)
        try bench.compare()
        // Small runs leave out what only repeats the same code.
        if context.scale >= 0.1 { try bench.growth() }
        try bench.firstRuns()
        var report = BenchReport(name: "dashboard-\(BenchReport.short(context.scale))", settings: context.settings)
        report.figures = bench.figures
        return report
    }

    private func milliseconds(_ tiles: [Tile], _ run: (String) throws -> Void) rethrows -> [Double] {
        try tiles.map { tile in try Timing.seconds { try run(tile.sql) }.seconds * 1_000 }
    }

    private func milliseconds(_ tiles: [Tile], _ wire: PostgresConnection) throws -> [Double] {
        try milliseconds(tiles) { _ = try wire.count($0) }
    }

    private func learnAndMeasure(_ wire: PostgresConnection) throws -> [Double] {
        _ = try milliseconds(learning, wire)
        try SampleDashboard.waitForRollups { try wire.query($0)[0].textRows }
        return try milliseconds(measured, wire)
    }

    private mutating func compare() throws {
        let sample = try context.dashboardSample(millions: 20)
        let native = try TPCHData.database(context).connect()
        try sample.attach(to: native, as: "TABLE")
        let duckDB = try milliseconds(learning + measured) { try TPCHBench.drain(native, $0) }
        var peers = [(name: "DuckDB in memory", times: Array(duckDB[learning.count...]))]
        if let times = try ClickHousePeer.milliseconds((learning + measured).map(\.sql), over: sample, context) {
            peers.append(("ClickHouse", Array(times[learning.count...])))
        }
        let bench = self
        figures += try context.serving(sample.statements) { server, wire in
            let page = SampleDashboard.page(where: "visited_at >= '\(SampleDashboard.date(90))' AND device <> 'tablet'")
            let firstMS = try bench.milliseconds(page, wire).reduce(0, +)
            let ours = try bench.learnAndMeasure(wire)
            for (index, tile) in bench.measured.prefix(4 * page.count).enumerated() {
                try TPCHBench.expectEqual(index, wire.query(tile.sql)[0].textRows, TPCHBench.rows(native, tile.sql))
            }
            var figures =
                try bench.newFilters(ours, peers, tiles: page.map(\.name)) + [bench.memory(wire), bench.repeated(wire)]
            _ = try bench.milliseconds(page, wire)
            try sample.write(day: SampleDashboard.days, native)
            _ = try wire.query("REFRESH DATASET visits")
            let afterMS = try bench.milliseconds(page, wire).reduce(0, +)
            figures.append(
                BenchFigure(
                    "a page after an appended day", unit: "ms", ours: afterMS, peer: firstMS,
                    peerName: "its first time", atMost: 0.1))
            return figures
        }
    }

    private func newFilters(_ ours: [Double], _ peers: [(name: String, times: [Double])], tiles: [String])
        -> [BenchFigure]
    {
        func beside(_ name: String, atMost: Double? = nil, _ measure: ([Double]) -> Double) -> [BenchFigure] {
            peers.sorted { measure($0.times) < measure($1.times) }.map {
                BenchFigure(
                    name, unit: "ms", ours: measure(ours), peer: measure($0.times), peerName: $0.name, atMost: atMost)
            }
        }
        let each = tiles.map { name in
            beside("\(name), median") { Timing.quantile(zip(measured, $0).filter { $0.0.name == name }.map(\.1), 0.5) }[
                0]
        }
        return each + beside("new filters, median", atMost: 1.0 / 15) { Timing.quantile($0, 0.5) }
            + beside("new filters, p99", atMost: 1.0 / 3) { Timing.quantile($0, 0.99) }
    }

    private func memory(_ wire: PostgresConnection) throws -> BenchFigure {
        func megabytes(_ sql: String) throws -> Double {
            (try wire.query(sql)[0].textRows[0][0].flatMap(Double.init) ?? 0) / 1e6
        }
        let derived = try megabytes(
            "SELECT sum(value) FROM leibrix.metrics WHERE name ~ '^leibrix_(rollup|partial_cache|result_cache)_bytes$'")
        let epochs = try megabytes("SELECT sum(bytes) FROM leibrix.datasets")
        return BenchFigure(
            "rollups and caches", unit: "MB", ours: derived, peer: epochs, peerName: "the datasets", atMost: 0.25)
    }

    /// The median tile. The two take turns, so that both meet the same noise.
    private func repeated(_ wire: PostgresConnection) throws -> BenchFigure {
        var (tiles, plain) = ([Double](), [Double]())
        for tile in measured.suffix(15) {
            tiles.append(try Timing.medianMicros(50 * context.rounds) { _ = try wire.count(tile.sql) })
            plain.append(try Timing.medianMicros(50 * context.rounds) { _ = try wire.count("SELECT 1") })
        }
        return BenchFigure(
            "a repeated tile", unit: "us", ours: Timing.quantile(tiles, 0.5), peer: Timing.quantile(plain, 0.5),
            peerName: "SELECT 1", atMost: 1.5)
    }

    private mutating func growth() throws {
        let medians = try [4.0, 40].map { millions in
            try context.serving(context.dashboardSample(millions: millions).statements) {
                Timing.quantile(try learnAndMeasure($1), 0.5)
            }
        }
        figures.append(
            BenchFigure(
                "median at twice the rows", unit: "ms", ours: medians[1], peer: medians[0],
                peerName: "at a fifth of them", atMost: 2))
    }

    /// Each query's first run with acceleration, between two runs without. One before them maps the pages.
    private mutating func firstRuns() throws {
        let data = try TPCHData(context)
        let queries = try TPCHData.queries(TPCHData.database(context).connect())
        let times = try context.serving([]) { server, wire in
            _ = try server.load(folder: data.folder, tables: TPCHData.tables, wire)
            let plain = try server.connect()
            _ = try plain.query("SET acceleration = off")
            return try queries.map { sql in
                try [plain, plain, wire, plain].enumerated().map { round, connection in
                    try Timing.seconds { try connection.count("SELECT * FROM (\(sql)) AS q\(round)") }.seconds * 1_000
                }
            }
        }
        let (on, off) = (
            TPCHBench.geometricMean(times.map { $0[2] }), TPCHBench.geometricMean(times.map { ($0[1] + $0[3]) / 2 })
        )
        figures.append(
            BenchFigure(
                "TPC-H's first run, geometric mean", unit: "ms", ours: on, peer: off, peerName: "acceleration off",
                atMost: 1.05))
    }
}
