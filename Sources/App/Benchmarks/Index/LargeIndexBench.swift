// `leibrix bench keys`: the learned index at 100 million keys (scale 1) beside SQLite, in memory on one thread.
// Each is loaded from sorted random keys, and freed before the other is built, so the run needs about 4 GB.
internal import Base
internal import ControlStore
internal import Glibc
internal import LearnedIndex
internal import Platform

struct LargeIndexBench {
    private static let probesMax = 1_000_000
    private static let query = "SELECT value FROM t WHERE key = ?1"

    private struct Figures {
        var loadSeconds: Double
        var lookupNanos: Double
        var bytes: Int
    }

    /// Ascending. A key's value is its position.
    private let keys: [UInt64]
    /// Apart from `keys`, so that fetching the next one is no cache miss.
    private let probes: [UInt64]
    private let expectedSum: Int
    private let rounds: Int

    private init(count: Int, rounds: Int) {
        var generator = SeededGenerator(seed: 42)
        // The gaps between sorted uniform numbers are exponential, which saves the sort.
        let meanGap = Double(1 << 62) / Double(count)
        var key: UInt64 = 0
        let keys = (0..<count).map { _ in
            let uniform = Double((generator.next() >> 11) + 1) / Double(1 << 53)
            key += UInt64(-log(uniform) * meanGap) + 1
            return key
        }
        let positions = (0..<min(count, Self.probesMax)).map { _ in Int(generator.next() % UInt64(count)) }
        (self.keys, self.rounds) = (keys, rounds)
        probes = positions.map { keys[$0] }
        expectedSum = positions.reduce(0, +)
    }

    static func run(_ context: BenchContext) throws -> BenchReport {
        let count = max(Int(context.scale * (context.isSmall ? 1e6 : 1e8)), 1_000)
        let bench = LargeIndexBench(count: count, rounds: context.rounds)
        context.progress("keys: the learned index, \(count) keys")
        let (ours, parts) = try bench.measureIndex()
        context.progress("keys: SQLite")
        let database = try SQLiteDatabase(":memory:", .create)
        let peer = try bench.measureSQLite(database)
        let unprepared = try bench.lookupNanos { try database.prepare(query).run(Int64($0)).map(Int.init) }
        var report = BenchReport(
            name: "keys",
            settings: [
                ("keys", "\(count)"), ("lookups", "\(bench.probes.count)"), ("threads", "1"),
                ("rounds", "\(context.rounds)"), ("time", "the thread's processor time"),
                ("SQLite", try database.run("SELECT sqlite_version()").first?.first?.text ?? ""),
            ])
        func perKey(_ bytes: Int) -> Double { Double(bytes) / Double(count) }
        report.figures = [
            BenchFigure(
                "lookup", unit: "ns", ours: ours.lookupNanos, peer: peer.lookupNanos,
                peerName: "SQLite, prepared once"),
            BenchFigure(
                "lookup", unit: "ns", ours: ours.lookupNanos, peer: unprepared, peerName: "SQLite, prepared each time"),
            BenchFigure("bytes a key, models and inner nodes", unit: "B", ours: perKey(parts.structureBytes)),
            BenchFigure("bytes a key, gaps", unit: "B", ours: perKey(parts.gapBytes)),
            BenchFigure(
                "bytes a key, with the entries", unit: "B", ours: perKey(ours.bytes), peer: perKey(peer.bytes),
                peerName: "SQLite"),
            BenchFigure("sorted load", unit: "s", ours: ours.loadSeconds, peer: peer.loadSeconds, peerName: "SQLite"),
        ]
        return report
    }

    private func measureIndex() throws -> (Figures, IndexReport) {
        let load = ProcessorTime.seconds { Result { try LearnedIndex(count: keys.count) { (keys[$0], UInt64($0)) } } }
        let index = try load.value.get()
        let nanos = try lookupNanos { index.lookup($0).map(Int.init) }
        let parts = index.report()
        return (Figures(loadSeconds: load.seconds, lookupNanos: nanos, bytes: parts.bytes), parts)
    }

    /// The key is the table's rowid, so a lookup descends one B-tree. All lookups share one transaction.
    private func measureSQLite(_ database: SQLiteDatabase) throws -> Figures {
        try database.run("PRAGMA journal_mode = OFF")
        try database.run("CREATE TABLE t (key INTEGER PRIMARY KEY, value INTEGER)")
        try database.run("BEGIN")
        let insert = try database.prepare("INSERT INTO t VALUES (?1, ?2)")
        let load = ProcessorTime.seconds {
            Result { for (position, key) in keys.enumerated() { _ = try insert.run(Int64(key), Int64(position)) } }
        }
        try load.value.get()
        try database.run("COMMIT")
        let size = try database.run("SELECT page_count * page_size FROM pragma_page_count, pragma_page_size")
        try database.run("BEGIN")
        let select = try database.prepare(Self.query)
        let nanos = try lookupNanos { try select.run(Int64($0)).map(Int.init) }
        return Figures(loadSeconds: load.seconds, lookupNanos: nanos, bytes: Int(size.first?.first?.integer ?? 0))
    }

    /// The best of the rounds. The answers are checked by their sum.
    private func lookupNanos(_ find: (UInt64) throws -> Int?) throws -> Double {
        var best = Double.infinity
        for _ in 0..<max(rounds, 1) {
            let round = ProcessorTime.seconds { Result { try probes.reduce(0) { try $0 + (find($1) ?? -1) } } }
            guard try round.value.get() == expectedSum else { throw LeibrixError(.internal, "a lookup is wrong") }
            best = min(best, round.seconds)
        }
        return best / Double(probes.count) * 1e9
    }
}
