// The wide or the customer page over the wire, with default settings, beside DuckDB and ClickHouse in-process on their
// own tables. Every system gets the same page loads to learn from, and is then timed once on each tile of other loads.
// Every answer is compared with DuckDB's.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Leibrix
internal import PostgresClient
internal import SampleDashboards
internal import ServerResources
internal import Synchronization

struct EventPageBench {
    private static let connections = 16

    private let context: BenchContext
    private let kind: EventPage.Kind
    private let sample: EventSample
    private let loads: [EventPage]
    private let tiles: [Tile]
    private let tilesPerPage: Int
    /// Places in `tiles`, one range after another.
    private let learning, measured, concurrent: Range<Int>
    private let duckDB: TileRun

    private init(_ kind: EventPage.Kind, millions: Double, isConcurrent: Bool, _ context: BenchContext) throws {
        let rows = Int(millions * 1e6 * context.scale)
        let native = try TPCHData.database(context).connect()
        let sample = EventSample(folder: "\(context.cache)/events-\(rows)", rows: rows)
        context.progress("the \(kind.rawValue) page over \(sample.rows) events: DuckDB")
        try sample.write(native)
        try DuckDBPeer.compress(native) {
            let (events, items) = (sample.folder + "/events/*.parquet", sample.folder + "/items.parquet")
            try native.execute(
                "CREATE TABLE events AS FROM read_parquet(\(sqlString(events))) ORDER BY \(kind.peerSortKey)")
            try native.execute("CREATE TABLE items AS FROM read_parquet(\(sqlString(items)))")
        }
        let counts = [
            context.isSmall ? 1 : EventPage.learningLoads, context.isSmall ? 1 : 10 * context.rounds,
            !isConcurrent ? 0 : context.isSmall ? 2 : 2 * Self.connections * context.rounds,
        ]
        (self.context, self.kind, self.sample) = (context, kind, sample)
        loads = EventPage.loads(kind, of: sample, count: counts.reduce(0, +))
        tiles = loads.flatMap { $0.tiles() }
        tilesPerPage = tiles.count / loads.count
        learning = 0..<counts[0] * tilesPerPage
        measured = learning.upperBound..<learning.upperBound + counts[1] * tilesPerPage
        concurrent = measured.upperBound..<tiles.count
        duckDB = try TileRun.duckDB(tiles, native)
    }

    static func run(_ kind: EventPage.Kind, _ context: BenchContext) throws -> BenchReport {
        let bench = try EventPageBench(kind, millions: 20, isConcurrent: kind == .customer, context)
        let settings = [
            ("rows", "\(bench.sample.rows)"), ("page loads", "\(bench.measured.count / bench.tilesPerPage)"),
        ]
        var report = BenchReport(
            name: "dashboard-\(kind.rawValue)-\(BenchReport.short(context.scale))",
            settings: context.settings + settings)
        let peers = try bench.peers()
        report.figures = try kind == .wide ? bench.wide(peers) : bench.customer(peers)
        return report
    }

    private func peers() throws -> [TileRun] {
        let sequential = 0..<measured.upperBound
        let queries = loads.flatMap { $0.tiles(.clickHouse) }[sequential].map(\.sql)
        let clickHouse = try ClickHousePeer(sample, for: kind).run(
            queries, for: Array(tiles[sequential]), against: duckDB[sequential], context)
        return [duckDB] + (clickHouse.map { [$0] } ?? [])
    }

    /// The restart comes before any query, so the first page finds nothing learned.
    private func wide(_ peers: [TileRun]) throws -> [BenchFigure] {
        try context.serving(sample.statements) { server, loading in
            loading.close()
            server.stop()
            try server.relaunch()
            let wire = try server.connect()
            let ours = try learnAndMeasure(wire) { try TileRun.leibrix($0.tiles(), wire) }
            let cold = ours.figures("first page after a restart", beside: peers, atMost: 1.0 / 3) {
                $0.milliseconds.prefix(tilesPerPage).reduce(0, +)
            }
            return try each(ours, peers) + page(ours, peers, atMost: (0.1, 0.1)) + cold + [memory(wire)]
                + residentMemory(server, wire)
        }
    }

    private func customer(_ peers: [TileRun]) throws -> [BenchFigure] {
        var (figures, median) = try context.serving(sample.statements) { server, wire in
            let ours = try learnAndMeasure(wire) { try TileRun.leibrix($0.tiles(), wire) }
            let figures = each(ours, peers) + page(ours, peers, atMost: (1.0 / 3, 0.5))
            return (try figures + [throughput(server), memory(wire)], medianTile(ours))
        }
        figures += page(try underRowPolicy(), peers, label: "row policy: ", atMost: (1.0 / 3, 0.5))
        // Small runs leave out what only repeats the same code.
        guard !context.isSmall else { return figures }
        let small = try EventPageBench(kind, millions: 2, isConcurrent: false, context)
        let smallMedian = try context.serving(small.sample.statements) { _, wire in
            small.medianTile(try small.learnAndMeasure(wire) { try TileRun.leibrix($0.tiles(), wire) })
        }
        return figures + [
            BenchFigure(
                "tile, median", unit: "ms", ours: median, peer: smallMedian,
                peerName: "a tenth of the rows and accounts", atMost: 2)
        ]
    }

    /// On a server of its own. The statements name no account; setting it counts towards each page's first tile.
    private func underRowPolicy() throws -> TileRun {
        let access = [
            "CREATE USER viewer PASSWORD 'viewer'", "GRANT SELECT ON events, items TO viewer",
            "CREATE POLICY own_account ON events TO viewer USING (account = current_setting('app.account')::int)",
        ]
        return try context.serving(sample.statements + access) { server, admin in
            let viewer = try PostgresConnection(
                host: "127.0.0.1", port: server.port, user: "viewer", database: "leibrix", password: "viewer")
            return try learnAndMeasure(admin) { load in
                let setting = try Timing.seconds { try viewer.query("SET app.account = '\(load.account ?? -1)'") }
                var run = try TileRun.leibrix(load.tiles(namesAccount: false), viewer)
                run.milliseconds[0] += setting.seconds * 1_000
                return run
            }
        }
    }

    /// The learning and the measured loads. Between them the server finishes what it has begun to build, untimed.
    private func learnAndMeasure(_ admin: PostgresConnection, _ load: (EventPage) throws -> TileRun) throws -> TileRun {
        var run = TileRun(system: "Leibrix")
        for page in loads.prefix(measured.upperBound / tilesPerPage) {
            if run.answers.count == measured.lowerBound { try context.waitForDerivedData(admin) }
            let loaded = try load(page)
            run.milliseconds += loaded.milliseconds
            run.answers += loaded.answers
        }
        try run.check(Array(tiles[..<measured.upperBound]), against: duckDB[0..<measured.upperBound])
        return run
    }

    private func medianTile(_ run: TileRun) -> Double { Timing.quantile(run[measured].milliseconds, 0.5) }

    private func each(_ ours: TileRun, _ peers: [TileRun]) -> [BenchFigure] {
        ours[measured].tileFigures(
            Array(tiles[measured]), tilesPerPage: tilesPerPage, beside: peers.map { $0[measured] })
    }

    private func page(_ ours: TileRun, _ peers: [TileRun], label: String = "", atMost: (page: Double, p99: Double))
        -> [BenchFigure]
    {
        func pages(_ run: TileRun) -> [Double] { run[measured].pageMilliseconds(tilesPerPage: tilesPerPage) }
        let median = ours.figures(label + "page, median", beside: peers, atMost: atMost.page) {
            Timing.quantile(pages($0), 0.5)
        }
        let mean = ours.figures(label + "page, mean", beside: peers, atMost: atMost.page) {
            pages($0).reduce(0, +) / Double(pages($0).count)
        }
        let p99 = ours.figures(label + "tile, p99", beside: peers, atMost: atMost.p99) {
            Timing.quantile($0[measured].milliseconds, 0.99)
        }
        return median + mean + p99
    }

    private func memory(_ wire: PostgresConnection) throws -> BenchFigure {
        try context.derivedMemory(wire, name: "derived data", atMost: 0.4)
    }

    /// With the mapped files, at once and after the server has returned what it has freed.
    private func residentMemory(_ server: BenchServer, _ wire: PostgresConnection) throws -> [BenchFigure] {
        func figure(_ name: String) throws -> BenchFigure {
            BenchFigure(
                name, unit: "MB", ours: Double(server.child.residentBytes) / 1e6, peer: try wire.datasetMegabytes(),
                peerName: "the datasets")
        }
        let busy = try figure("the whole server")
        guard !context.isSmall else { return [busy] }
        Thread.sleep(forTimeInterval: 2.5 * Double(IdleTrim.periodMS) / 1_000)
        return [busy, try figure("the whole server, idle")]
    }

    /// Each connection runs its share of page loads that the server has not seen. The peers are not run concurrently.
    private func throughput(_ server: BenchServer) throws -> BenchFigure {
        let (share, port) = (concurrent.count / Self.connections, server.port)
        let (all, reference) = (Array(tiles[concurrent]), duckDB[concurrent])
        let results = Mutex<[Int: Result<TileRun, any Error>]>([:])
        let (connected, start, finished) = (DispatchSemaphore(value: 0), DispatchSemaphore(value: 0), DispatchGroup())
        for first in stride(from: 0, to: all.count, by: share) {
            finished.enter()
            Thread.detachNewThread {
                defer { finished.leave() }
                let wire = try? PostgresConnection(host: "127.0.0.1", port: port, user: "admin", database: "leibrix")
                connected.signal()
                start.wait()
                let result = Result {
                    guard let wire else { throw LeibrixError(.io, "the server refused a connection") }
                    return try TileRun.leibrix(Array(all[first..<first + share]), wire)
                }
                results.withLock { $0[first] = result }
            }
            connected.wait()
        }
        let seconds = Timing.seconds {
            for _ in 0..<Self.connections { start.signal() }
            finished.wait()
        }.seconds
        for (first, result) in results.withLock({ $0 }) {
            try result.get().check(Array(all[first..<first + share]), against: reference[first..<first + share])
        }
        return BenchFigure("\(Self.connections) connections", unit: "tiles/s", ours: Double(all.count) / seconds)
    }
}

extension EventPage.Kind {
    /// The order of both peers' events: by what every load of the page filters by.
    var peerSortKey: String { self == .customer ? "account, occurred_at" : "occurred_at" }
}
