import Base
import Columnar
import Foundation
import Platform
import StreamEngine
import Testing

@testable import StreamHost

/// Streams that yield at random, with incremental checkpoints, against streams that never do, with full ones.
@Suite struct TaskBudgetTests {
    private static let seeds: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 3 : 200
    private static let streams: KeyValuePairs = [
        "clean": "SELECT k, v, md5(note) AS note, ts FROM events WHERE v % 7 <> 0",
        "running": "SELECT k, count(*) AS n, last(note) AS note FROM clean GROUP BY k",
        "windows": "SELECT k, sum(v) AS v FROM events GROUP BY k, tumble(ts, INTERVAL '10 seconds')",
        "stragglers": "SELECT k, count(*) AS n FROM late GROUP BY k",
        "sessions": "SELECT k, max(note) AS note FROM clean GROUP BY k, session(ts, INTERVAL '4 seconds')",
        "stamped": "SELECT k, proctime() AS seen FROM others",
        // Their results depend on the order of calls from an input that has yielded and one that has not.
        "merged": "SELECT k, v FROM clean UNION ALL SELECT k, v FROM stamped_values",
        "latest": "SELECT k, last(v) AS v FROM merged GROUP BY k",
        "joined": """
        SELECT c.k, c.v, o.v AS w FROM clean c JOIN others o
        ON c.k = o.k AND o.ts BETWEEN c.ts AND c.ts + INTERVAL '1 second'
        """,
    ]

    private func define(_ one: SeededHost) throws {
        for source in ["events", "others"] { try one.createSource(source, .init("ts", delayMicros: 2_000_000)) }
        try one.host.create(object(.stream, "stamped_values", "SELECT k, v + 1 AS v FROM others"))
        var strict = object(
            .stream, "strict", "SELECT count(*) AS n FROM events GROUP BY tumble(ts, INTERVAL '1 second')")
        strict.lateName = "late"
        try one.host.create(strict)
        for (name, query) in Self.streams { try one.host.create(object(.stream, name, query)) }
        try one.host.create(object(.view, "totals", "SELECT v, count(*) AS n, max(note) AS note FROM clean GROUP BY v"))
    }

    @Test(arguments: 0..<seeds) func yieldingChangesNoResult(seed: UInt64) throws {
        let cores = seed % 3 == 2 ? 2 : 1
        let plain = try SeededHost { $0.cores = cores }
        let yielding = try SeededHost {
            ($0.cores, $0.timeSliceMS, $0.taskClock) = (cores, 1, SeededHost.jumpingClock(seed: seed))
        }
        let both = [plain, yielding]
        for one in both { try define(one) }
        var generator = SeededGenerator(seed: seed)
        var (overruns, hasExtra) = (0, false)
        for step in 0..<Int64(70) {
            let count = step == 3 ? 1_100 : [1, 5, 60].randomElement(using: &generator) ?? 1
            let rows = (0..<count).map { _ -> [Value] in
                let number = Int64.random(in: 0..<2_000, using: &generator)
                let note: Value = number % 9 == 0 ? .null : .string(String(repeating: "ab", count: Int(number % 11)))
                return [.integer(number % 97), .integer(number), note, .timestamp((step - number % 5) * 1_000_000)]
            }
            for one in both { try one.push(step % 3 == 2 ? "others" : "events", rows) }
            switch generator.next() % 12 {
            case 0, 1: for one in both { try one.pass(seconds: 1) }
            case 2, 3: for one in both { try one.host.checkpoint() }
            case 4: #expect(try yielding.view("totals") == plain.view("totals"), "seed \(seed), step \(step)")
            case 5:
                let extra = object(.stream, "extra", "SELECT k, sum(v) AS v FROM clean GROUP BY k")
                for one in both {
                    try hasExtra ? one.host.drop("extra", .stream, cascade: false) : one.host.create(extra)
                }
                hasExtra.toggle()
            default: break
            }
            guard step % 30 == 29 else { continue }
            overruns += yielding.host.engine.operators.reduce(0) { $0 + $1.overruns }
            for one in both { try one.crash() }
        }
        for name in Self.streams.map(\.key) + ["totals", "late"] + (hasExtra ? ["extra"] : []) {
            // Cores hand on the rows of one epoch in any order.
            let outputs = try both.map { try $0.output(name).map { "\($0)" } }.map { cores > 1 ? $0.sorted() : $0 }
            let isSame = outputs[0] == outputs[1]
            #expect(isSame && (name == "extra" || !outputs[0].isEmpty), "seed \(seed), stream \(name)")
        }
        #expect(try yielding.view("totals") == plain.view("totals"))
        #expect(overruns > 0 && yielding.host.engine.operators.allSatisfy(\.isConserved))
    }

    @Test func negativeZeroIsAConstantOfItsOwn() throws {
        let one = try SeededHost()
        try one.createSource("events", .init("ts"))
        let query = "SELECT atan2('0'::DOUBLE, v) > 0 AS above, atan2('-0'::DOUBLE, v) > 0 AS below FROM events"
        try one.host.create(object(.stream, "angles", query))
        try one.push("events", [[1, -1, .null, .timestamp(0)]])
        #expect(try one.output("angles").map { Array($0.prefix(2)) } == [[.boolean(true), .boolean(false)]])
    }
}
