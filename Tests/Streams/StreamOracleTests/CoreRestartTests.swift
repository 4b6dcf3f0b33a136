internal import Base
internal import Columnar
internal import DuckDBKit
internal import Foundation
internal import Platform
internal import SQLPlanning
internal import StreamEngine
internal import Testing

/// A stream that is restored on several cores gives what one core gives without a restart, for each layout of state.
@Suite struct CoreRestartTests {
    private static let invertible = """
        count(*), count(v), sum(v), sum(v::DECIMAL(20,2)), sum(d), min(s), max(s), arg_max(s, s), bool_and(v > 3), \
        round(stddev(d), 6), round(skewness(d), 6), round(covar_pop(d, v), 6)
        """
    private static let appendOnly = "first(s), last(s), bit_xor(v), product(d), approx_count_distinct(s)"
    private static let ofValues = "median(d), count(DISTINCT s), string_agg(s, ',' ORDER BY v)"
    private static let queries = [
        "SELECT k, \(invertible), \(appendOnly), \(ofValues) FROM events GROUP BY k",
        "SELECT k, \(invertible), \(appendOnly) FROM events GROUP BY k, tumble(ts, INTERVAL 1 HOUR)",
        "SELECT k, \(invertible), \(appendOnly) FROM events GROUP BY k, session(ts, INTERVAL 1 HOUR)",
        "SELECT k, \(invertible), \(ofValues) FROM changes GROUP BY k",
    ]
    private static let fields: [DataType.Field] = [
        .init("k", .bigInt), .init("v", .bigInt), .init("d", .double), .init("s", .varchar), .init("ts", .timestamp),
    ]

    private func batch(_ numbers: Range<Int64>) -> Batch {
        let rows = numbers.map { n -> [Value] in
            let text = "a text that is not inline \(n * 7 % 100)"
            return [.integer(n % 8), .integer(n), .double(Double(n % 5 + 1)), .string(text), .timestamp(n * 1_000)]
        }
        return Batch.rows(rows, Self.fields)
    }

    /// One engine after another, each with its share of the same four rounds of rows.
    private func run(_ queries: [Query], cores: [Int]) throws -> [String] {
        let directory = NSTemporaryDirectory() + "leibrix-restart-\(Random.integer(UInt32.self))"
        defer { try? Files.removeTree(directory) }
        let store = try CheckpointStore(directory: directory, keep: 1) { _ in }
        var results: [String] = []
        for (life, count) in cores.enumerated() {
            let engine = StreamEngine(clock: .system, cores: count)
            var changes = SourceDefinition("changes", Self.fields)
            changes.isChanges = true
            try engine.createSource(changes)
            try engine.createSource(SourceDefinition("events", Self.fields, eventTime: .init("ts")))
            for (index, query) in queries.enumerated() {
                try engine.createStream("s\(index)", query, StreamOptions(emit: .final))
                _ = try engine.subscribe("s\(index)") { rows in
                    for row in 0..<rows.count {
                        results.append("\(index) \((0..<rows.columnCount).map { rows.value($0, row) })")
                    }
                }
            }
            _ = try engine.restore(store)
            for round in life * 4 / cores.count..<(life + 1) * 4 / cores.count {
                let first = Int64(round)
                for name in ["events", "changes"] { try engine.source(name).push(batch(first * 24..<first * 24 + 24)) }
                try engine.source("changes").push(
                    batch(first * 8..<first * 8 + 8), weights: Array(repeating: -1, count: 8))
            }
            if life == cores.count - 1 { engine.finish() } else { _ = try engine.checkpoint(store) }
        }
        return results.sorted()
    }

    @Test func everyStateLayoutIsRestored() throws {
        let connection = try Database(DatabaseConfiguration(threads: 1)).connect()
        let queries = try Self.queries.flatMap { sql -> [Query] in
            let tree = try connection.rows("SELECT json_serialize_sql(\(sqlString(sql)))")[0][0]
            return if case .string(let text) = tree { try Query.decode(serialized: text) } else { [] }
        }
        let expected = try run(queries, cores: [1])
        #expect(expected.count == 8 * Self.queries.count)
        #expect(try run(queries, cores: [2, 2, 3, 2]) == expected)
    }
}
