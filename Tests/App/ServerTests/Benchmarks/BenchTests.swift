// The benchmarks, small, and in `make soak` all of them. Each runs, its answers agree with the peer's, and its report can
// be read. No time is asserted.
import Benchmarks
import Foundation
import SampleDashboards
import Synchronization
import Testing

@Suite(.serialized) struct BenchTests {
    static let cache = TemporaryFolder("bench")

    private var context: BenchContext {
        BenchContext(scale: 0.01, rounds: 1, cache: Self.cache.path, executable: BuiltExecutable.leibrix, extensions: BuiltExecutable.extensions)
    }

    /// These repeat, with other drivers or sizes, what the remaining benchmarks and the client tests do.
    private static let soakOnly: Set = [
        "residency", "engine", "pgbench", "ycsb", "fetch", "isolation", "tenants", "memory", "connectors", "fresh",
        "scale", "tpchtables", "ch", "latency", "connections", "keys",
    ]

    @Test(arguments: Bench.all.map(\.name).filter { SeedRun.isSoak || !BenchTests.soakOnly.contains($0) })
    func small(_ name: String) throws {
        var context = context
        if name == "dashboard" { context.scale = 0.003 }
        if !SeedRun.isSoak {
            // The customer page has the wide page's tiles, on two more servers.
            context.dashboardPages = ["wide", "narrow"]
            context.isBrief = true
        }
        for report in try Bench.run(name, context) {
            #expect(!report.figures.isEmpty)
            // These are differences, which noise can turn round.
            let differences = [", above ", "less an empty one", "the log's part", "idle connection"]
            let plain = report.figures.filter { figure in !differences.contains { figure.name.contains($0) } }
            #expect(report.figures.allSatisfy(\.ours.isFinite) && plain.allSatisfy { $0.ours >= 0 })
            #expect(report.table.contains(report.figures[0].name))
            try report.save(to: Self.cache.path + "/results")
            let data = try Data(contentsOf: URL(fileURLWithPath: Self.cache.path + "/results/\(report.name).json"))
            #expect(try JSONSerialization.jsonObject(with: data) is [String: Any])
        }
    }

    @Test(.enabled(if: SeedRun.isSoak, "only in make soak"), arguments: [nil, 2])
    func theCostOfTenantsIsMeasured(active: Int?) throws {
        var context = context
        context.tenantCost = TenantCostOptions(tenants: 3, active: active, skew: 1)
        let figures = try Bench.run("tenants", context)[0].figures
        #expect(figures.allSatisfy { $0.ours > 0 || $0.name.contains("percent") })
    }

    @Test func figuresAreReportedBeforeTheBenchmarkEnds() throws {
        final class Lines: Sendable { let all = Mutex<[String]>([]) }
        var context = context
        let lines = Lines()
        context.progress = { line in lines.all.withLock { $0.append(line) } }
        let report = try Bench.run("wal", context) { _ in context.progress("finished") }[0]
        let printed = lines.all.withLock { $0 }
        #expect(printed.last == "finished")
        #expect(report.figures.allSatisfy { figure in printed.contains { $0.contains(figure.name) } })
    }

    @Test func anUnknownNameIsRefused() {
        #expect(throws: (any Error).self) { _ = try Bench.run("no such benchmark", context) }
    }

    @Test func whatIsNoMeasurementIsRefused() throws {
        for (ours, peer) in [(0.0, 1.0), (-1, 1), (.infinity, 1), (.nan, 1), (1, 0), (1, .infinity)] {
            #expect(throws: (any Error).self) {
                try BenchFigure("a", unit: "ms", ours: ours, peer: peer).requireMeasured()
            }
        }
        try BenchFigure("errors", unit: "", ours: 0).requireMeasured()
        try BenchFigure("a scan, above DuckDB", unit: "us", ours: -5).requireMeasured()
    }

    @Test func theCommandStartsTheSecondExecutable() throws {
        let folder = TemporaryFolder("bench-command")
        let flags = ["--scale", "0.001", "--rounds", "1", "--results", folder.path]
        let result = try CommandResult.run(BuiltExecutable.leibrix, ["bench", "wal"] + flags)
        #expect(FileManager.default.fileExists(atPath: folder.path + "/wal.json"), "\(result.output)")
        let refused = try CommandResult.run(BuiltExecutable.leibrix, ["bench", "dashboard", "--page", "tall"])
        #expect(refused.status == 2 && refused.output.contains("wide, customer, narrow"), "\(refused.output)")

        try FileManager.default.copyItem(atPath: BuiltExecutable.leibrix, toPath: folder.path + "/leibrix")
        let alone = try CommandResult.run(folder.path + "/leibrix", ["bench", "wal"])
        #expect(alone.status == 2 && alone.output.contains("make build"), "\(alone.output)")
    }

    @Test(arguments: EventPage.Kind.allCases) func pageLoadsAreFixedAndVaried(_ kind: EventPage.Kind) {
        let sample = EventSample(folder: "", rows: 20_000_000)
        let loads = EventPage.loads(kind, of: sample, count: 200)
        let filters = loads.map { $0.filter() }
        #expect(EventPage.loads(kind, of: sample, count: 20).map { $0.filter() } == Array(filters.prefix(20)))
        #expect(Set(filters.map { $0.ranges(of: " IN (").count }) == [0, 1, 2, 3, 4])
        #expect(Set(filters.map { $0.contains(":00:00+00") }) == [true, false])
        #expect(loads.allSatisfy { $0.tiles().count == 16 && !$0.filter(namesAccount: false).contains("account") })
        #expect(sample.accounts == 5_000 && filters.allSatisfy { $0.contains("account = ") == (kind == .customer) })
    }

    @Test func boundsAreJudged() {
        #expect(BenchFigure("a", unit: "s", ours: 2, peer: 1, atMost: 1).holds == false)
        #expect(BenchFigure("a", unit: "s", ours: 1, peer: 2, atMost: 1).holds == true)
        #expect(BenchFigure("a", unit: "/s", ours: 1, peer: 1, atLeast: 2).holds == false)
        #expect(BenchFigure("a", unit: "us", ours: 100, atMost: 150).holds == true)
        #expect(BenchFigure("a", unit: "us", ours: 100).holds == nil)
    }
}
