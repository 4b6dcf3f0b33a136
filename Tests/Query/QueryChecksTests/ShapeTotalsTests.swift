import Columnar
import QueryChecks
import Testing

@Suite struct ShapeTotalsTests {
    private func add(_ totals: inout ShapeTotals, _ text: String, ms: Int, obstacle: String? = nil) {
        let run = ShapeTotals.Run(
            cpuNanos: 2_000_000 * ms, elapsedNanos: 1_000_000 * ms, route: "scan", obstacle: obstacle)
        totals.add(run, of: .init(tenant: "acme", role: "ann", fingerprint: text), text: "after \(ms) ms")
    }

    @Test func addsUpTheRunsOfAShapeAndKeepsItsLastObstacle() {
        var totals = ShapeTotals()
        add(&totals, "cheap", ms: 1)
        add(&totals, "costly", ms: 30, obstacle: "first")
        add(&totals, "costly", ms: 10, obstacle: "second")
        #expect(totals.rows.map { $0[2] } == [.string("costly"), .string("cheap")])
        let expected: [Value] = [
            .integer(2), .double(80), .double(20), .double(30), .string("scan"), .string("second"),
        ]
        #expect(Array(totals.rows[0][3..<9]) == expected && totals.rows[0][9] == .string("after 30 ms"))
    }

    @Test func aPageHasOneRowForAllVisitorsThatNamesTheSlowest() {
        var totals = ShapeTotals()
        for (page, visitor, nanos) in [
            ("Bills", "one", 5), ("Bills", "two", 9), ("Bills", "three", 7), ("Stock", "one", 1),
        ] {
            let origin = ShapeRun.Origin(tenant: "acme", role: "ann", fingerprint: "f", page: page, visitor: visitor)
            totals.add(
                .init(cpuNanos: nanos, elapsedNanos: nanos, route: "local", obstacle: nil), of: origin,
                text: "of \(visitor)")
        }
        #expect(totals.rows.map { $0[3] } == [.integer(3), .integer(1)])
        #expect(Array(totals.rows[0][10..<13]) == [.string("Bills"), .string("two"), .string("of two")])
    }

    @Test func manyCheapShapesDoNotPushOutACostlyOne() {
        var totals = ShapeTotals()
        add(&totals, "costly", ms: 100)
        for number in 0..<3_000 { add(&totals, "cheap \(number)", ms: 1) }
        #expect(totals.rows.count <= 1_024 && totals.rows[0][2] == .string("costly"))
    }
}
