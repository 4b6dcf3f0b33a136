// What many tenants cost on one machine: awake, or suspended with a changing few of them active. The bounds are those
// for two cores at scale 1, with 53 tenants that are awake, or 1,000 of which 50 are active.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

/// The options of `leibrix bench tenants --tenants N`.
public struct TenantCostOptions: Sendable {
    public var tenants: Int
    /// nil keeps all of them awake.
    public var active: Int?
    /// The exponent of Zipf's law; with 0 all are equally popular.
    public var skew: Double

    public init(tenants: Int, active: Int? = nil, skew: Double = 0) {
        (self.tenants, self.active, self.skew) = (tenants, active, skew)
    }
}

struct TenantCostBench {
    private static let resumesMax: Int = 50

    private let context: BenchContext
    private let options: TenantCostOptions
    private let sample: EventSample
    /// Of each phase. Three rounds are one period of the polls.
    private let seconds: Double

    static func run(_ options: TenantCostOptions, _ context: BenchContext) throws -> BenchReport {
        let sample: EventSample = try makeSample(rows: Int(300_000 * context.scale), context)
        let seconds: Double = context.runsPeers ? 20 * Double(context.rounds) : 1
        let bench = TenantCostBench(context: context, options: options, sample: sample, seconds: seconds)
        let settings: [(name: String, value: String)] = [
            ("tenants", "\(options.tenants)"), ("active", "\(options.active ?? options.tenants)"),
            ("skew", BenchReport.short(options.skew)), ("rows of each", "\(sample.rows)"),
        ]
        var report = BenchReport(
            name: options.active == nil ? "tenants-awake" : "tenants-suspended", settings: context.settings + settings)
        report.figures = try options.active.map { try bench.suspended(active: $0) } ?? bench.awake()
        return report
    }

    private static func makeSample(rows: Int, _ context: BenchContext) throws -> EventSample {
        let sample = EventSample(folder: Files.absolute("\(context.cache)/events-\(rows)"), rows: rows)
        try sample.write(try Database(DatabaseConfiguration(threads: context.threads)).connect())
        return sample
    }

    private func awake() throws -> [BenchFigure] {
        let fleet = try TenantFleet(context, sample, count: options.tenants)
        defer { fleet.stop() }
        let perTenant = Double(max(options.tenants, 53)) / 53
        var figures: [BenchFigure] = idle(fleet, "idle", atMost: (1_800 * perTenant, 5 * perTenant, 700 * perTenant))
        let traffic = TileTraffic(fleet, sample, active: fleet.count, skew: options.skew)
        defer { traffic.close() }
        _ = try traffic.run(seconds: seconds)
        var quiet: [Double] = []
        let cost: TenantFleet.Cost = try fleet.cost { quiet = try traffic.run(seconds: seconds) }
        figures += [
            BenchFigure("under load: private memory", unit: "MB", ours: cost.megabytes, atMost: 3_500 * perTenant),
            BenchFigure("under load: threads", unit: "", ours: Double(cost.threads)),
            BenchFigure(
                "under load: CPU time for a tile", unit: "ms",
                ours: cost.cpuSeconds * 1_000 / Double(max(quiet.count, 1)), atMost: 8),
            BenchFigure("under load: p50", unit: "ms", ours: Timing.quantile(quiet, 0.5)),
        ]
        let beside: [Double] = try saturating(fleet) { try traffic.run(seconds: seconds) }
        return figures + [p99("p99 beside two saturating tenants", beside, quiet, peerName: "quiet")]
    }

    private func suspended(active: Int) throws -> [BenchFigure] {
        let alone: [Double] = try {
            let fleet = try TenantFleet(context, sample, count: active)
            defer { fleet.stop() }
            return try latencies(fleet, active: active)
        }()
        // A tenant that no phase resumes has one row a day: as many epochs, files and records, which is all that counts
        // of it. A thousand whole copies would be 17 GB to write.
        let visited: Int = max(active + 2 * Int(seconds), Self.resumesMax)
        let fleet = try TenantFleet(
            context, sample, count: options.tenants, options: ["auto_suspend = '2s'"],
            unvisited: (visited, try Self.makeSample(rows: 1, context)))
        defer { fleet.stop() }
        try fleet.waitUntilSuspended()
        var figures: [BenchFigure] = idle(fleet, "all suspended", atMost: (400, 1, nil))
        fleet.server.stop()
        let restart: Double = try Timing.seconds { try fleet.server.relaunch() }.seconds
        figures.append(BenchFigure("all suspended: restart until ready", unit: "s", ours: restart, atMost: 5))
        figures.append(try resumes(fleet))
        try fleet.waitUntilSuspended()
        let name: String = "p99 of a changing \(active), without resumes"
        return figures + [p99(name, try latencies(fleet, active: active), alone, peerName: "\(active) alone")]
    }

    private func idle(_ fleet: TenantFleet, _ label: String, atMost: (memory: Double, cpu: Double, threads: Double?))
        -> [BenchFigure]
    {
        // Freed memory is returned within 20 s.
        Pause.milliseconds(Int(min(seconds, 25) * 1_000))
        let cost: TenantFleet.Cost = fleet.cost { Pause.milliseconds(Int(seconds * 1_000)) }
        return [
            BenchFigure("\(label): private memory", unit: "MB", ours: cost.megabytes, atMost: atMost.memory),
            BenchFigure(
                "\(label): percent of a core", unit: "", ours: cost.cpuSeconds / seconds * 100, atMost: atMost.cpu),
            BenchFigure("\(label): threads", unit: "", ours: Double(cost.threads), atMost: atMost.threads),
        ]
    }

    /// One after the other. These have loaded first, so each has a poll due, unless the whole run is short.
    private func resumes(_ fleet: TenantFleet) throws -> BenchFigure {
        let tiles: [SampleDashboard.Tile] = EventPage.loads(.wide, of: sample, count: 1)[0].tiles()
        let times: [Double] = try (0..<fleet.count).prefix(Self.resumesMax).map { tenant in
            let (seconds, connection) = try Timing.seconds {
                let connection: PostgresConnection = try fleet.connect(tenant)
                _ = try connection.query(tiles[tenant % tiles.count].sql)
                return connection
            }
            connection.close()
            return seconds * 1_000
        }
        return BenchFigure("login and first answer, p95", unit: "ms", ours: Timing.quantile(times, 0.95), atMost: 300)
    }

    private func latencies(_ fleet: TenantFleet, active: Int) throws -> [Double] {
        let traffic = TileTraffic(fleet, sample, active: active, skew: options.skew)
        defer { traffic.close() }
        _ = try traffic.run(seconds: seconds)
        return try traffic.run(seconds: seconds)
    }

    private func p99(_ name: String, _ ours: [Double], _ peer: [Double], peerName: String) -> BenchFigure {
        BenchFigure(
            name, unit: "ms", ours: Timing.quantile(ours, 0.99), peer: Timing.quantile(peer, 0.99), peerName: peerName,
            atMost: 1.3)
    }

    /// Runs `body` while two further tenants without a CPU limit scan with all threads.
    private func saturating(_ fleet: TenantFleet, _ body: () throws -> [Double]) throws -> [Double] {
        var neighbours: [TenantsBench.Neighbour] = []
        defer { for neighbour in neighbours { neighbour.stop() } }
        for tenant in fleet.count..<fleet.count + 2 { try fleet.add(tenant, options: []) }
        for index in 0..<2 * max(context.threads / 2, 1) {
            let neighbour = TenantsBench.Neighbour(try fleet.connect(fleet.count + index % 2)) {
                _ = try $0.query("SELECT max(md5(event_id::text || page)) FROM events WHERE random() < 2")
            }
            neighbours.append(neighbour)
        }
        // They count as heavy after about half a second.
        Pause.milliseconds(1_000)
        let times: [Double] = try body()
        for neighbour in neighbours { neighbour.stop() }
        for neighbour in neighbours { _ = try neighbour.finishedRounds() }
        return times
    }
}
