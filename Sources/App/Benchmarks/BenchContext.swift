// What every benchmark shares: its size, where files go, and the settings that are written down with each figure.
internal import Base
internal import DuckDBKit
internal import Foundation
public import Leibrix
internal import SampleDashboards

public struct BenchContext: Sendable {
    public var scale: Double
    public var threads: Int
    public var rounds: Int
    /// Data sets made once and kept between runs.
    public var cache: String
    public var executable: String
    public var extensions: String
    /// The pages that the benchmark `dashboard` runs.
    public var dashboardPages = BenchOptions.dashboardPages
    /// Whether the narrow page leaves out the figures that need data of their own.
    public var isBrief = false
    /// With these, the benchmark `tenants` measures what many tenants cost.
    public var tenantCost: TenantCostOptions?
    /// Lines of progress; the command prints them.
    public var progress: @Sendable (String) -> Void
    /// That of the running benchmark, which hears of each figure as soon as it is measured.
    @TaskLocal static var running: BenchContext?

    public init(
        scale: Double = 1, threads: Int = Machine.processors, rounds: Int = 3, cache: String? = nil, executable: String,
        extensions: String? = nil,
        progress: @escaping @Sendable (String) -> Void = { _ in }
    ) {
        self.scale = scale
        self.threads = threads
        self.rounds = rounds
        let folder = FileManager.default.currentDirectoryPath
        self.cache = cache ?? "\(folder)/.build/bench"
        self.executable = executable
        self.extensions = extensions ?? ExtensionFolder.find(nil) ?? "\(folder)/.deps/duckdb/extensions"
        self.progress = progress
    }

    var settings: [(name: String, value: String)] {
        [("scale", BenchReport.short(scale)), ("threads", "\(threads)"), ("rounds", "\(rounds)"), ("DuckDB", Database.version)]
    }

    /// Too little data to measure: such a run shows that a benchmark works.
    var isSmall: Bool { scale < 0.1 }
    /// Above the tests' scale, peers that `scripts/setup --bench` installs are run too.
    var runsPeers: Bool { scale > 0.01 }

    func temporaryFolder(_ label: String) throws -> String {
        let path = NSTemporaryDirectory() + "leibrix-bench-\(label)-\(UUID().uuidString.prefix(8))"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        Leftovers.add(folder: path)
        return path
    }
}

/// The benchmarks by name.
public enum Bench {
    public static let all = BenchOptions.benchmarks

    private static func measure(_ name: String, _ context: BenchContext) throws -> [BenchReport] {
        switch name {
        case "residency": [try ResidencyBench.run(context)]
        case "dashboard":
            try context.dashboardPages.map { page in
                try EventPage.Kind(rawValue: page).map { try EventPageBench.run($0, context) }
                    ?? DashboardBench.run(context)
            }
        case "fresh": [try FreshBench(context).run()]
        case "scale": [try ScaleBench.run(context)]
        case "load": [try LoadBench.run(context)]
        case "engine": [try TPCHBench.runInProcess(context)]
        case "tpch": [try TPCHBench.runOverTheWire(context)]
        case "tpchtables": [try TPCHTablesBench.run(context)]
        case "latency": [try LatencyBench.run(context)]
        case "pgbench": [try PgbenchBench.run(context)]
        case "ycsb": [try YCSBBench.run(context)]
        case "tpcc": [try TPCCBench.run(context)]
        case "ch": [try CHBench.run(context)]
        case "fetch": [try FetchBench.run(context)]
        case "connections": [try ConnectionsBench.run(context)]
        case "isolation": [try IsolationBench.run(context)]
        case "tenants":
            [try context.tenantCost.map { try TenantCostBench.run($0, context) } ?? TenantsBench.run(context)]
        case "memory": [try MemoryBench.run(context)]
        case "index": [IndexBench.run(context)]
        case "keys": [try LargeIndexBench.run(context)]
        case "wal": [try CommitBench.run(context)]
        case "tables": [try TableRestartBench.run(context)]
        case "streams": [try StreamsBench.run(context)]
        case "connectors": [try ConnectorsBench.run(context)]
        case "nexmark": [try NexmarkBench.run(context)]
        case "restart": [try RestartBench.run(context)]
        default: throw LeibrixError(.internal, "the benchmark \(name) is listed and has no implementation")
        }
    }

    /// The memory benchmark's peer, which that one starts in a process of its own.
    public static func duckdbResident(_ context: BenchContext) throws -> Int { try MemoryBench.residentWithDuckDB(context) }

    /// One by name, or `all` in order. Unknown names are refused with the list.
    /// Each figure is a line of progress, and `finished` gets each report before the next benchmark begins.
    public static func run(
        _ name: String, _ context: BenchContext, finished: (BenchReport) throws -> Void = { _ in }
    ) throws -> [BenchReport] {
        let chosen = all.filter { name == "all" || $0.name == name }
        guard !chosen.isEmpty else {
            throw LeibrixError(.configuration, "there is no benchmark \(name)", hint: "Known: all, \(all.map(\.name).joined(separator: ", ")).")
        }
        return try chosen.flatMap { bench in
            context.progress("\(bench.name): \(bench.summary)")
            let reports = try BenchContext.$running.withValue(context) { try measure(bench.name, context) }
            for figure in reports.flatMap(\.figures) where !context.isSmall { try figure.requireMeasured() }
            try reports.forEach(finished)
            return reports
        }
    }
}
