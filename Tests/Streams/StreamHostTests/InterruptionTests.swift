import Base
import Columnar
import StreamEngine
import Testing

@testable import StreamHost

/// Downtime is no idleness, however a source tracks its event time.
@Suite struct InterruptionTests {
    private func open(_ tracking: String) throws -> SeededHost {
        let one = try SeededHost { ($0.timeSliceMS, $0.taskClock) = (1, SeededHost.jumpingClock(seed: 1)) }
        var time = SourceDefinition.EventTime("ts", delayMicros: 1_000_000, idleMicros: 10_000_000)
        if tracking == "partition" { time.partition = "k" }
        if tracking == "key" { time.key = "k" }
        try one.createSource("events", time)
        try one.host.create(object(.stream, "copied", "SELECT * FROM events"))
        let query = "SELECT count(*) AS n FROM copied GROUP BY k, tumble(ts, INTERVAL '1 second')"
        try one.host.create(object(.stream, "seconds", query))
        try one.pass(seconds: 1_000)
        return one
    }

    private func events(_ seconds: Range<Int64>, keys: [Int64] = [1, 2]) -> [[Value]] {
        seconds.flatMap { second in keys.map { [.integer($0), .null, .null, .timestamp(second * 1_000_000)] } }
    }

    @Test(arguments: ["source", "partition", "key"], [false, true])
    func rowsOfAnOutageAreNotLate(tracking: String, hasCheckpoints: Bool) throws {
        let one = try open(tracking)
        try one.push("events", events(0..<1))
        try one.pass(seconds: 9)
        if hasCheckpoints { try one.host.checkpoint() }
        try one.crash()
        try one.pass(seconds: 600)
        // The producer needs a while to reconnect, and the server fails again meanwhile.
        try one.pass(seconds: 5)
        if hasCheckpoints { try one.host.checkpoint() }
        try one.crash()
        for seconds: Int64 in [0, 4] { try one.pass(seconds: seconds) }
        #expect(try one.output("seconds").isEmpty)
        try one.push("events", events(1..<20))
        try one.pass(seconds: 9)
        #expect(try one.output("seconds").count == 36)
        try one.pass(seconds: 1)
        let output = try one.output("seconds")
        #expect(output.count == 40)
        try one.crash()
        #expect(try one.output("seconds") == output)
    }

    @Test func aRestartSilencesNoPartition() throws {
        let one = try open("partition")
        try one.push("events", events(0..<1))
        try one.host.checkpoint()
        try one.crash()
        try one.push("events", events(1..<20, keys: [1]))
        try one.pass(seconds: 1)
        try one.push("events", events(1..<20, keys: [2]))
        try one.pass(seconds: 10)
        #expect(try one.output("seconds").count == 40)
    }

    @Test func aJoinWaitsForAnIdleSourceAfterAnOutage() throws {
        let one = try open("source")
        try one.createSource("busy", .init("ts"))
        let query = "SELECT b.k FROM busy b JOIN events e ON b.k = e.k AND b.ts = e.ts"
        try one.host.create(object(.stream, "pairs", query))
        try one.pass(seconds: 60)
        try one.crash()
        try one.pass(seconds: 600)
        for source in ["busy", "events"] { try one.push(source, events(0..<20)) }
        #expect(try one.output("pairs").count == 40)
    }
}
