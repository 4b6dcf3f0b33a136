// The sample dashboard's visits on a server with memory for a third of them. Acceleration is off, so that each query
// needs its rows.
internal import Base
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import PostgresClient
internal import SampleDashboards

struct ResidencyBench {
    private typealias Days = Range<Int>

    private let context: BenchContext
    private let sample: SampleDashboard

    static func run(_ context: BenchContext) throws -> BenchReport {
        let bench = ResidencyBench(context: context, sample: try context.dashboardSample(millions: 20))
        let statements = bench.sample.statements + ["SET acceleration = off"]
        var report = BenchReport(name: "residency-\(BenchReport.short(context.scale))", settings: context.settings)
        report.figures = try context.serving(statements) { _, whole in
            let third = try whole.query("SELECT (sum(bytes) / 3072)::bigint FROM leibrix.datasets")[0].textRows[0][0]
            let quota = "ALTER TENANT \"default\" SET (dataset_memory = '\(third ?? "0")KB')"
            return try context.serving([quota] + statements) { _, partial in
                try [bench.recent(partial, whole)] + bench.shiftingHeat(partial) + [bench.fallback(partial)]
            }
        }
        return report
    }

    private func query(_ days: Days) -> String {
        "SELECT country, count(*), sum(duration_ms) FROM visits WHERE visited_at >= "
            + "'\(SampleDashboard.date(days.lowerBound))' AND visited_at < '\(SampleDashboard.date(days.upperBound))' "
            + "GROUP BY 1"
    }

    /// Medians. The two take turns, so that both meet the same noise.
    private func compare(_ ranges: [Days], _ wire: PostgresConnection, with peer: (String) throws -> Void) throws
        -> (ours: Double, peer: Double)
    {
        let times = try ranges.map(query).map { sql in
            (try Timing.seconds { try wire.count(sql) }.seconds, try Timing.seconds { try peer(sql) }.seconds)
        }
        return (Timing.quantile(times.map(\.0), 0.5) * 1_000, Timing.quantile(times.map(\.1), 0.5) * 1_000)
    }

    private func recent(_ partial: PostgresConnection, _ whole: PostgresConnection) throws -> BenchFigure {
        let ranges = (1...30).map { SampleDashboard.days - $0..<SampleDashboard.days }
        let (ours, peer) = try compare(ranges, partial) { _ = try whole.count($0) }
        return BenchFigure("recent ranges", unit: "ms", ours: ours, peer: peer, peerName: "all resident", atMost: 1.2)
    }

    /// Each range is read once, far from where `shiftingHeat` has left the hot set.
    private func fallback(_ partial: PostgresConnection) throws -> BenchFigure {
        let native = try TPCHData.database(context).connect()
        try sample.attach(to: native, as: "VIEW")
        let ranges = stride(from: 75, through: 165, by: 15).map { $0..<$0 + 15 }
        let (ours, peer) = try compare(ranges, partial) { try TPCHBench.drain(native, $0) }
        return BenchFigure("fallback", unit: "ms", ours: ours, peer: peer, peerName: "DuckDB on the files", atMost: 1.3)
    }

    /// Three phases of reads of up to a week, skewed towards another day in each. One read in ten is anywhere.
    private func trace() -> [[Days]] {
        var dice = SeededGenerator(seed: 1)
        func draw() -> Double { Double(dice.next() % 1_000_000) / 1e6 }
        return [170, 110, 55].map { (hottest: Int) in
            (0..<(context.scale < 0.1 ? 3 : 200 * context.rounds)).map { _ in
                let start = draw() < 0.1 ? Int(draw() * 170) : hottest - Int(pow(draw(), 2) * 55)
                return start..<start + 1 + Int(draw() * 7)
            }
        }
    }

    /// The share of the days read that were resident. The oracle holds the best days of each phase from its start, and
    /// LRU loads without delay. Both hold as many days as the server did on average in that phase.
    private func shiftingHeat(_ partial: PostgresConnection) throws -> [BenchFigure] {
        let resident =
            "SELECT (range_start AT TIME ZONE 'UTC')::date - DATE '\(SampleDashboard.date(0))' "
            + "FROM leibrix.epochs WHERE resident AND dataset = 'visits'"
        var (reads, hits, oracleHits, lruHits) = (0, 0, 0, 0)
        var byRecency = Array(0..<SampleDashboard.days)
        for phase in trace() {
            var heldSum = 0
            for days in phase {
                let held = try partial.query(resident)[0].textRows.compactMap { $0[0].flatMap { Int($0) } }
                _ = try partial.count(query(days))
                heldSum += held.count
                hits += held.count { days.contains($0) }
                reads += days.count
            }
            let counts = Dictionary(grouping: phase.joined()) { $0 }.values.map(\.count)
            oracleHits += counts.sorted().suffix(heldSum / phase.count).reduce(0, +)
            for days in phase {
                lruHits += byRecency.suffix(heldSum / phase.count).count { days.contains($0) }
                byRecency = byRecency.filter { !days.contains($0) } + days
            }
        }
        func percent(_ count: Int) -> Double { 100 * Double(count) / Double(reads) }
        return [("an offline oracle", oracleHits, 0.85), ("LRU", lruHits, 1)].map {
            BenchFigure("saved scan", unit: "%", ours: percent(hits), peer: percent($1), peerName: $0, atLeast: $2)
        }
    }
}
