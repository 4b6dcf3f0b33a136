import Base
import Columnar
import Foundation
import Platform
import StreamEngine
import Testing

@testable import StreamHost

/// A source with a watermark per key, against one ordinary source for each key.
@Suite struct KeyWatermarkTests {
    private static let seeds: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 2 : 200
    private static let keys = 0..<3
    private static let windows: [(window: String, emit: EmitMode?, lateness: Int64)] = [
        ("tumble(ts, INTERVAL '10 seconds')", nil, 0),
        ("tumble(ts, INTERVAL '10 seconds')", .changes, 3),
        ("hop(ts, INTERVAL '5 seconds', INTERVAL '15 seconds')", nil, 4),
        ("cumulate(ts, INTERVAL '5 seconds', INTERVAL '20 seconds')", .onUpdate, 0),
        ("session(ts, INTERVAL '3 seconds')", nil, 2),
    ]

    private func define(_ one: SeededHost, source: String, _ time: SourceDefinition.EventTime) throws {
        try one.createSource(source, time)
        for (index, (window, emit, lateness)) in Self.windows.enumerated() {
            let query = """
                SELECT k, v % 2 AS odd, window_start AS a, window_end AS b, count(*) AS n, max(note) AS note
                FROM \(source) WHERE v % 3 <> 0 GROUP BY v % 2, k, \(window)
                """
            var stream = object(.stream, "\(source)_\(index)", query)
            (stream.emit, stream.latenessMicros) = (emit, lateness * 1_000_000)
            try one.host.create(stream)
        }
    }

    @Test(arguments: 0..<seeds) func eachKeyHasItsOwnTime(seed: UInt64) throws {
        var time = SourceDefinition.EventTime("ts", delayMicros: 2_000_000, idleMicros: seed % 2 == 0 ? 5_000_000 : nil)
        let plain = try SeededHost { $0.keepsLog = false }
        for key in Self.keys { try define(plain, source: "only\(key)", time) }
        let keyed = try SeededHost {
            ($0.cores, $0.timeSliceMS, $0.taskClock) = (2, 1, SeededHost.jumpingClock(seed: seed))
        }
        time.key = "k"
        try define(keyed, source: "keyed", time)
        var generator = SeededGenerator(seed: seed)
        var clocks: [Int64] = [0, 5_000, 100_000]
        for step in 0..<60 {
            let rows = (0..<Int.random(in: 1...8, using: &generator)).map { _ -> [Value] in
                // The last key is silent for long stretches.
                let key = Int.random(in: step / 10 % 2 == 0 ? Self.keys : 0..<2, using: &generator)
                let number = Int64.random(in: 0..<1_000, using: &generator)
                clocks[key] += number % 4
                let second = clocks[key] - (number % 10 == 0 ? 25 : number % 3)
                return [
                    .integer(Int64(key)), .integer(number), .string("a rather long note \(number)"),
                    .timestamp(second * 1_000_000),
                ]
            }
            try keyed.push("keyed", rows)
            for key in Self.keys { try plain.push("only\(key)", rows.filter { $0[0] == .integer(Int64(key)) }) }
            if step % 3 == 0 { for one in [plain, keyed] { try one.pass(seconds: 2) } }
            if step % 7 == 0 { try keyed.host.checkpoint() }
            if step % 18 == 17 { try keyed.crash() }
            if step == 40 {
                try keyed.host.advance("keyed", to: clocks[0] * 1_000_000)
                for key in Self.keys { try plain.host.advance("only\(key)", to: clocks[0] * 1_000_000) }
            }
            if step % 4 == 3 { try compare(keyed, plain, "seed \(seed), step \(step)") }
        }
        let operators = keyed.host.engine.operators
        #expect(operators.allSatisfy(\.isConserved) && operators.contains { $0.late > 0 })
        for index in Self.windows.indices { #expect(try !keyed.output("keyed_\(index)").isEmpty) }
    }

    /// The same windows have closed, with the same results. Epochs differ.
    private func compare(_ keyed: SeededHost, _ plain: SeededHost, _ moment: String) throws {
        let shown = { (rows: [[Value]]) in rows.map { "\($0.prefix(6) + $0.suffix(1))" }.sorted() }
        for index in Self.windows.indices {
            let wanted = try Self.keys.flatMap { try plain.output("only\($0)_\(index)") }
            let difference = Array(shown(try keyed.output("keyed_\(index)")).difference(from: shown(wanted)))
            try #require(difference.isEmpty, "\(moment), window \(index): \(difference.prefix(3))")
        }
    }
}
