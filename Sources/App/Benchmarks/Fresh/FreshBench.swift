// The wide page, up to the newest event, over a mirror whose source is being changed. The systems run one after another:
// DuckDB and a dataset on the unchanged rows, the mirror, and then PostgreSQL itself once the changes have ended.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

struct FreshBench {
    private let context: BenchContext
    private let sample: EventSample
    private let learning: [EventPage]
    private let measured: [EventPage]
    /// Each is asked with and without acceleration while all row groups change.
    private let spread: [EventPage]
    private let tilesPerPage: Int

    /// The first of the measured loads, for a slow system.
    private var duckDBPages: [EventPage] { Array(measured.prefix(5)) }

    init(_ context: BenchContext) throws {
        guard LocalPostgres.isInstalled else {
            throw LeibrixError(.configuration, "PostgreSQL 15 is not installed", hint: "Run scripts/setup --tests.")
        }
        try LocalBroker.requireInstalled()
        let rows = Int(20e6 * context.scale)
        self.context = context
        sample = EventSample(folder: "\(context.cache)/events-\(rows)", rows: rows)
        let counts = context.isSmall ? [1, 2, 1] : [EventPage.learningLoads, 10 * context.rounds, 3]
        let loads = EventPage.loads(.wide, of: sample, count: counts.reduce(0, +)).map(\.untilNow)
        learning = Array(loads.prefix(counts[0]))
        measured = Array(loads.dropFirst(counts[0]).prefix(counts[1]))
        spread = Array(loads.suffix(counts[2]))
        tilesPerPage = loads[0].tiles().count
    }

    func run() throws -> BenchReport {
        let settings = [
            ("rows", "\(sample.rows)"), ("page loads", "\(measured.count)"), ("broker", "noida-db"),
            ("PostgreSQL", LocalPostgres.settings),
        ]
        var report = BenchReport(
            name: "fresh-\(BenchReport.short(context.scale))", settings: context.settings + settings)
        try sample.write(TPCHData.database(context).connect())
        let template = try EventDatabase.template(of: sample, context)
        let duckDB = try staticCopy()
        let dataset = try dataset()
        try dataset[duckDB.answers.indices].check(tiles(duckDBPages), against: duckDB)

        context.progress("the mirror's snapshot")
        let postgres = try LocalPostgres(context, walLevel: "logical", template: template)
        defer { postgres.stop() }
        let catalog = "type = 'postgres', uri = 'postgresql://admin@127.0.0.1:\(postgres.port)/postgres'"
        report.figures = try context.serving(["CREATE CATALOG source WITH (\(catalog))"]) { server, wire in
            let writer = EventWriter(rows: sample.rows, postgres)
            var figures = [try snapshot(wire)]
            try learn(wire)
            let (ours, rate) = try writer.running(.recent) {
                runIn()
                return try TileRun.leibrix(tiles(measured), wire)
            }
            figures += pageFigures(ours, rate: rate, duckDB: duckDB, dataset: dataset)
            figures += [try lag(server, writer)] + (try spreadUpdates(wire, writer))
            return figures + [try besidePostgres(postgres, wire, timed: ours)]
        }
        postgres.stop()
        context.progress("Kafka")
        report.figures.append(try KafkaTailBench.figure(context))
        return report
    }

    private func tiles(_ pages: [EventPage]) -> [Tile] { pages.flatMap { $0.tiles() } }

    private func medianPage(_ run: TileRun) -> Double {
        Timing.quantile(run.pageMilliseconds(tilesPerPage: tilesPerPage), 0.5)
    }

    private func staticCopy() throws -> TileRun {
        context.progress("the wide page over \(sample.rows) events: DuckDB")
        let native = try TPCHData.database(context).connect()
        try DuckDBPeer.compress(native) { try sample.attach(to: native, as: "TABLE") }
        return try TileRun.duckDB(tiles(duckDBPages), native)
    }

    private func dataset() throws -> TileRun {
        context.progress("a dataset")
        return try context.serving(sample.statements) { _, wire in
            try learn(wire)
            return try TileRun.measure("a dataset", tiles(measured)) { try wire.query($0)[0].textRows }
        }
    }

    private func learn(_ wire: PostgresConnection) throws {
        _ = try TileRun.leibrix(tiles(learning), wire)
        try context.waitForDerivedData(wire)
    }

    private func snapshot(_ wire: PostgresConnection) throws -> BenchFigure {
        let (seconds, rows) = try Timing.seconds { try wire.query("IMPORT MIRRORS FROM source")[0].textRows }
        if let failed = rows.first(where: { $0[2] != "CREATED" }) {
            throw LeibrixError(.internal, "\(failed[0] ?? "") was not mirrored", detail: failed[3])
        }
        return BenchFigure("the mirror's snapshot", unit: "rows/s", ours: Double(sample.rows) / seconds)
    }

    /// Long enough for the changes to reach the row groups that they are going to reach.
    private func runIn() { usleep(context.isSmall ? 300_000 : 3_000_000) }

    private func pageFigures(_ ours: TileRun, rate: Double, duckDB: TileRun, dataset: TileRun) -> [BenchFigure] {
        ours.tileFigures(tiles(measured), tilesPerPage: tilesPerPage, beside: [dataset])
            + ours.figures("page, median", beside: [dataset], atMost: 2, medianPage)
            + ours[duckDB.answers.indices].figures("the first pages, median", beside: [duckDB], atMost: 0.2, medianPage)
            + [BenchFigure("changes meanwhile", unit: "rows/s", ours: rate, atLeast: 950)]
    }

    /// Another connection loads pages meanwhile.
    private func lag(_ server: BenchServer, _ writer: EventWriter) throws -> BenchFigure {
        let condition = measured[0].filter().components(separatedBy: " AND ")[0]
        var watch = TileWatch(
            "SELECT max(event_id), count(*), sum(revenue) FROM events WHERE \(condition)", try server.connect())
        let page = tiles(measured).map(\.sql)
        let viewer = try Companion(server.connect()) { _ = try $0.query(page[$1 % page.count]) }
        let earlier = writer.commits.count
        let end = Clock.system.monotonicNanos() + (context.isSmall ? 1_000_000_000 : 10_000_000_000)
        let watched = Result {
            _ = try writer.running(.recent) { try watch.watch { Clock.system.monotonicNanos() < end } }
            try watch.watch(until: writer.commits.last?.number ?? 0)
        }
        _ = try viewer.stop()
        try watched.get()
        return BenchFigure(
            "from the source's commit to a tile, p99", unit: "ms",
            ours: try watch.p99Milliseconds(of: Array(writer.commits[earlier...])), atMost: 1_000)
    }

    /// Each tile is asked both ways in turn, since the machine's speed moves.
    private func spreadUpdates(_ wire: PostgresConnection, _ writer: EventWriter) throws -> [BenchFigure] {
        var milliseconds = ["on": 0.0, "off": 0.0]
        let rate = try writer.running(.spread) {
            runIn()
            for (place, tile) in tiles(spread).enumerated() {
                for setting in place % 2 == 0 ? ["on", "off"] : ["off", "on"] {
                    _ = try wire.query("SET acceleration = \(setting)")
                    milliseconds[setting]? += try TileRun.leibrix([tile], wire).milliseconds[0] / Double(spread.count)
                }
            }
        }.rate
        _ = try wire.query("RESET acceleration")
        return [
            BenchFigure(
                "updates of all rows: page, mean", unit: "ms", ours: milliseconds["on"] ?? 0, peer: milliseconds["off"],
                peerName: "acceleration off", atMost: 1.2),
            BenchFigure("updates of all rows: changes meanwhile", unit: "rows/s", ours: rate, atLeast: 950),
        ]
    }

    /// PostgreSQL answers one page, without a writer. The mirror's answers after all changes must equal those.
    private func besidePostgres(_ postgres: LocalPostgres, _ wire: PostgresConnection, timed: TileRun) throws
        -> BenchFigure
    {
        context.progress("PostgreSQL, one page")
        let source = try postgres.connect()
        // It commits after every change, so the mirror has them all when it has this.
        _ = try source.query("INSERT INTO items VALUES (-1, 'last', 'none')")
        try ConnectorsBench.wait(for: "the mirror to catch up") {
            try wire.firstInteger("SELECT count(*) FROM items WHERE product_id = -1") == 1
        }
        let totals = Tile(name: "all rows", sql: "SELECT count(*), sum(revenue), sum(latency_ms) FROM events")
        let page = tiles([measured[0]]) + [totals]
        let theirs = try TileRun.measure("PostgreSQL 15", page) { try source.query($0)[0].textRows }
        try TileRun.leibrix(page, wire).check(page, against: theirs)
        return BenchFigure(
            "the first page", unit: "ms", ours: medianPage(timed[0..<tilesPerPage]),
            peer: medianPage(theirs[0..<tilesPerPage]), peerName: theirs.system)
    }
}
