import Catalog
import Testing

@testable import DatasetEngine

@Suite struct SourceGateTests {
    private var gate = SourceGate()
    private var limits = FallbackLimits()

    private mutating func enter(at times: Int64...) -> [SourceGate.Decision] {
        times.map { gate.enter(limits, nowMS: $0) }
    }

    @Test mutating func aStatementThatEndsFreesItsPlace() {
        limits.concurrency = 2
        #expect(enter(at: 0, 0, 0) == [.admitted, .admitted, .busy("fallback_concurrency")])
        gate.leave(.answered, readRows: true, nowMS: 1)
        #expect(enter(at: 1, 1) == [.admitted, .busy("fallback_concurrency")])
    }

    @Test mutating func theBucketHoldsOneSecond() {
        limits.rate = 2
        let busy = SourceGate.Decision.busy("fallback_rate")
        #expect(enter(at: 0, 0, 0, 499, 500) == [.admitted, .admitted, busy, busy, .admitted])
        #expect(enter(at: 9_000, 9_000, 9_000) == [.admitted, .admitted, busy])
        gate.leave(.answered, readRows: false, nowMS: 9_000)
        #expect(enter(at: 9_000, 9_000) == [.admitted, busy])
    }

    @Test mutating func oneProbeOpensOrClosesTheBreaker() {
        limits.failures = 2
        for _ in 0..<2 {
            #expect(enter(at: 0) == [.admitted])
            gate.leave(.unavailable, readRows: true, nowMS: 0)
        }
        #expect(enter(at: 4_999, 5_000, 5_000) == [.open, .admitted, .open])
        gate.leave(.unavailable, readRows: true, nowMS: 5_000)
        #expect(enter(at: 9_999, 10_000) == [.open, .admitted])
        gate.leave(.answered, readRows: true, nowMS: 10_000)
        #expect(enter(at: 10_000, 10_000) == [.admitted, .admitted])
    }
}
