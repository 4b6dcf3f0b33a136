// The narrow page, whose three filter columns rollups cover: over the wire, with default settings, beside DuckDB on its
// own tables, ClickHouse with projections, and itself without acceleration. All get the same page loads to warm up, and
// are then timed once on each query of other page loads. Every answer is compared with DuckDB's.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

struct DashboardBench {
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
        if !context.isBrief {
            // Small runs leave out what only repeats the same code.
            if context.scale >= 0.1 { try bench.growth() }
            try bench.firstRuns()
        }
        var report = BenchReport(name: "dashboard-\(BenchReport.short(context.scale))", settings: context.settings)
        report.figures = bench.figures
        return report
    }

    private func learnAndMeasure(_ wire: PostgresConnection, against reference: TileRun) throws -> TileRun {
        try TileRun.leibrix(learning, wire).check(learning, against: reference[0..<learning.count])
        try context.waitForDerivedData(wire)
        let run = try TileRun.leibrix(measured, wire)
        try run.check(measured, against: timed(reference))
        return run
    }

    private func timed(_ run: TileRun) -> TileRun { run[learning.count..<learning.count + measured.count] }

    private func reference(_ sample: SampleDashboard) throws -> (connection: Connection, run: TileRun) {
        let native = try TPCHData.database(context).connect()
        try DuckDBPeer.compress(native) { try sample.attach(to: native, as: "TABLE") }
        return (native, try TileRun.duckDB(learning + measured, native))
    }

    private mutating func compare() throws {
        let sample = try context.dashboardSample(millions: 20)
        let (native, duckDB) = try reference(sample)
        let tiles = learning + measured
        let clickHouse = try ClickHousePeer(sample).run(
            tiles.map { ClickHousePeer.usingDays($0.sql) }, for: tiles, against: duckDB, context)
        let peers = ([duckDB] + (clickHouse.map { [$0] } ?? [])).map(timed)
        let bench = self
        figures += try context.serving(sample.statements) { server, wire in
            let page = SampleDashboard.page(where: "visited_at >= '\(SampleDashboard.date(90))' AND device <> 'tablet'")
            func pageMS() throws -> Double {
                let run = try TileRun.leibrix(page, wire)
                try run.check(page, against: TileRun.duckDB(page, native))
                return run.milliseconds.reduce(0, +)
            }
            let firstMS = try pageMS()
            let ours = try bench.learnAndMeasure(wire, against: duckDB)
            var figures = ours.tileFigures(bench.measured, tilesPerPage: page.count, beside: peers)
            figures += try bench.newFilters(ours, peers, plain: bench.withoutAcceleration(server, against: duckDB))
            figures += try [
                bench.context.derivedMemory(wire, name: "rollups and caches", atMost: 0.25), bench.repeated(wire),
            ]
            _ = try pageMS()
            try sample.write(day: SampleDashboard.days, native)
            try native.execute(
                "INSERT INTO visits FROM read_parquet(\(sqlString(sample.path(ofDay: SampleDashboard.days))))")
            _ = try wire.query("REFRESH DATASET visits")
            figures.append(
                BenchFigure(
                    "a page after an appended day", unit: "ms", ours: try pageMS(), peer: firstMS,
                    peerName: "its first time", atMost: 0.1))
            return figures
        }
    }

    private func withoutAcceleration(_ server: BenchServer, against reference: TileRun) throws -> TileRun {
        let plain = try server.connect()
        _ = try plain.query("SET acceleration = off")
        let run = try TileRun.measure("acceleration off", measured) { try plain.query($0)[0].textRows }
        try run.check(measured, against: timed(reference))
        return run
    }

    private func newFilters(_ ours: TileRun, _ peers: [TileRun], plain: TileRun) -> [BenchFigure] {
        [("median", 0.5, 1.0 / 15), ("p99", 0.99, 1.0 / 3)].flatMap { name, fraction, bound in
            func time(_ run: TileRun) -> Double { Timing.quantile(run.milliseconds, fraction) }
            return ours.figures("new filters, \(name)", beside: peers, atMost: bound, time)
                + ours.figures("new filters, \(name)", beside: [plain], time)
        }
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
            let sample = try context.dashboardSample(millions: millions)
            let duckDB = try reference(sample).run
            return try context.serving(sample.statements) {
                Timing.quantile(try learnAndMeasure($1, against: duckDB).milliseconds, 0.5)
            }
        }
        figures.append(
            BenchFigure(
                "median at 40M rows", unit: "ms", ours: medians[1], peer: medians[0],
                peerName: "at 4M rows", atMost: 2))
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
