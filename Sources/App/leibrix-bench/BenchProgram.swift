internal import Base
internal import Benchmarks
internal import Foundation
internal import Leibrix
internal import Platform

enum BenchProgram {
    private static let numberMax = 1_024.0
    private static let tenantsMax: Double = 100_000
    private static let flags =
        BenchOptions.flags + [Arguments.Flag("server", placeholder: "FILE", "The leibrix executable to measure.")]

    /// Returns the exit code.
    static func run(_ words: [String]) throws -> Int32 {
        let arguments = try Arguments(parsing: words, flags: flags, settings: false)
        guard let server = arguments.value("server"), !arguments.wantsHelp else {
            throw LeibrixError(
                .configuration, "\(BenchOptions.executableName) is started by leibrix bench",
                hint: "See leibrix bench --help.")
        }
        guard let name = arguments.operands.first else {
            throw LeibrixError(
                .configuration, "which benchmark?",
                hint: "One of all, \(Bench.all.map(\.name).joined(separator: ", ")).")
        }
        let context = try context(arguments, server: server)
        Signals.handle([.interrupt, .terminate, .hangup]) { _ in
            Bench.abandon()
            exit(1)
        }
        if name == "duckdb-resident" {
            printLine("resident \(try Bench.duckdbResident(context))")
            return 0
        }
        let reports = try Bench.run(name, context) { report in
            printLine("\n" + report.table)
            try report.save(to: arguments.value("results") ?? "bench-results")
        }
        return reports.allSatisfy(\.holds) ? 0 : 1
    }

    private static func context(_ arguments: Arguments, server: String) throws(LeibrixError) -> BenchContext {
        func number(_ flag: String, _ fallback: Double, atLeast least: Double, atMost most: Double = numberMax)
            throws(LeibrixError) -> Double
        {
            guard let text = arguments.value(flag) else { return fallback }
            guard let value = Double(text), (least...most).contains(value) else {
                throw LeibrixError(
                    .configuration, "--\(flag) wants a number from \(least) to \(most), not \(text)")
            }
            return value
        }
        var context = BenchContext(
            scale: try number("scale", 1, atLeast: 0.0001),
            threads: Int(try number("threads", Double(Machine.processors), atLeast: 1)),
            rounds: Int(try number("rounds", 3, atLeast: 1)), cache: arguments.value("cache"), executable: server,
            progress: { printLine($0) })
        context.isBrief = arguments.has("brief")
        if arguments.has("tenants") {
            let tenants: Double = try number("tenants", 1, atLeast: 1, atMost: tenantsMax)
            let active: Double = try number("active", tenants, atLeast: 1, atMost: tenants)
            context.tenantCost = TenantCostOptions(
                tenants: Int(tenants), active: arguments.has("active") ? Int(active) : nil,
                skew: try number("skew", 0, atLeast: 0, atMost: 10))
        } else if arguments.has("active") || arguments.has("skew") {
            throw LeibrixError(.configuration, "--active and --skew need --tenants", hint: "Write --tenants 53.")
        }
        if let page = arguments.value("page") {
            guard BenchOptions.dashboardPages.contains(page) else {
                throw LeibrixError(
                    .configuration, "there is no page \(page)",
                    hint: "Known: \(BenchOptions.dashboardPages.joined(separator: ", ")).")
            }
            context.dashboardPages = [page]
        }
        return context
    }

    /// Unbuffered, so that a pipe shows each figure when it is measured.
    private static func printLine(_ text: String) {
        try? FileHandle.standardOutput.write(contentsOf: Data((text + "\n").utf8))
    }
}
