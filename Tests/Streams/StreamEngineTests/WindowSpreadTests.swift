internal import Base
internal import Columnar
internal import Foundation
internal import Platform
internal import SQLPlanning
@testable internal import StreamEngine
internal import Testing

/// Windows whose chunks are any core's while there are few groups, and whose keys are a core's when there are many; back and forth, and over a checkpoint.
@Suite struct WindowSpreadTests {
    private final class Out {
        var rows: [String] = []
    }

    private static let sql = "SELECT k, tumble(ts, INTERVAL 10 SECOND) AS w, count(*) AS n, sum(v) AS total, min(v) AS low, max(v) AS high FROM numbers GROUP BY k, w"

    private func make(_ cores: Int, _ out: Out) throws -> StreamEngine {
        let engine = StreamEngine(clock: Clock(monotonicNanos: { 0 }, wallMicros: { 0 }), cores: cores)
        try engine.createSource(SourceDefinition("numbers", Harness.numbers, eventTime: .init("ts", delayMicros: 3_000_000)))
        try engine.createStream("out", try Queries.tree(Self.sql))
        _ = try engine.subscribe("out") { chunk in
            for row in 0..<chunk.count { out.rows.append("\((0..<chunk.columnCount).map { chunk.value($0, row) })") }
        }
        return engine
    }

    /// Ten seconds of rows each: few keys, many, few again. Some rows come too late.
    private static let batches: [Batch] = {
        var generator = SeededGenerator(seed: 5)
        var made: [Batch] = []
        for (window, keys) in [50, 40_000, 40_000, 50, 50, 40_000].enumerated() {
            for part in 0..<(keys > 1_000 ? 24 : 6) {
                made.append(
                    Batch.rows(
                        (0..<1_024).map { row in
                            let time = Int64(window) * 10_000_000 + Int64(part) * 400_000 - Int64(generator.next() % 4_000_000)
                            return [row % 100 == 0 ? .null : .integer(Int64(generator.next() % UInt64(keys))), .integer(Int64(generator.next() % 1_000)), .integer(max(time, 0))]
                        }, Harness.numbers))
            }
        }
        return made
    }()

    private func run(_ cores: [Int]) throws -> (rows: [String], statistics: [OperatorStatistics]) {
        let folder = NSTemporaryDirectory() + "leibrix-spread-\(Random.integer(UInt64.self))"
        defer { try? Files.removeTree(folder) }
        let out = Out()
        var engine = try make(cores[0], out)
        for (index, batch) in Self.batches.enumerated() {
            if cores.count > 1, index % 20 == 19 {
                let store = try CheckpointStore(directory: folder)
                _ = try engine.checkpoint(store)
                engine = try make(cores[index / 20 % cores.count], out)
                _ = try engine.restore(store)
            }
            try engine.source("numbers").push(batch)
            if index % 13 == 0 {
                let isConserved = engine.operators.allSatisfy(\.isConserved)
                #expect(isConserved, "\(engine.operators)")
            }
        }
        let statistics = engine.operators
        engine.finish()
        return (out.rows.sorted(), statistics)
    }

    @Test func coresDoNotMatter() throws {
        let one = try run([1])
        #expect(one.rows.count > 50_000)
        #expect(one.statistics.contains { $0.late > 0 })
        for cores in [[2], [3], [2, 1, 3], [1, 4]] {
            let several = try run(cores)
            let isSame = several.rows == one.rows
            #expect(isSame, "cores \(cores): \(several.rows.count) and \(one.rows.count) rows")
            if cores.count == 1 {
                let known = one.statistics.map { [$0.rowsIn, $0.emitted, $0.late, $0.buffered, $0.stateKeys] }
                #expect(several.statistics.map { [$0.rowsIn, $0.emitted, $0.late, $0.buffered, $0.stateKeys] } == known)
            }
        }
    }
}
