import Acceleration
import Base
import Columnar
import Platform
import QueryRouter
import Testing

@Suite struct RouteTests {
    /// A query that every route over datasets could answer.
    private var open: RouteFacts {
        var (facts, providers) = (RouteFacts(), ProviderSummary())
        (providers.rollups, providers.cachedSlices) = (["daily"], 2)
        (facts.providers, facts.cache) = (providers, .hit)
        return facts
    }

    @Test func theFastestRouteWinsAndEachFasterOneHasItsReason() {
        var facts = open
        #expect(decide(facts).route == .cache && decide(facts).skipped.isEmpty)
        facts.cache = .unusable("it is volatile")
        #expect(decide(facts).route == .rollup && decide(facts).reason.contains("daily"))
        facts.providers?.rollups = []
        facts.providers?.withoutRollup = "it is building"
        #expect(decide(facts).route == .partials)
        #expect(decide(facts).skipped.map(\.reason) == ["it is volatile", "it is building"])
        facts.providers?.cachedSlices = 0
        #expect(decide(facts).route == .local && decide(facts).skipped.map(\.route) == [.cache, .rollup, .partials])
    }

    @Test(arguments: [false, true]) func withoutAccelerationRowsAreScanned(isSharded: Bool) {
        var facts = open
        (facts.accelerates, facts.isSharded) = (false, isSharded)
        #expect(decide(facts).route == (isSharded ? .stages : .local))
    }

    @Test func nothingDerivedAnswersForADatasetThatIsNotReady() {
        var facts = open
        (facts.refusal, facts.fallback) = (Refusal(.notReady, LeibrixError(.notReady, "it is loading")), Fallback())
        #expect(decide(facts).route == .source && decide(facts).reason.contains("not READY"))
    }

    private func routed(scanRowsMax: Int = .max) -> RoutedQuery {
        var inputs = RoutedQuery.Inputs()
        inputs.scanRowsMax = scanRowsMax
        return RoutedQuery(inputs, cache: ResultCache(bytesMax: 0, entryBytesMax: 0), accelerator: nil)
    }

    private func step(_ routed: RoutedQuery) -> String {
        switch routed.nextStep {
        case .serve: "serve"
        case .execute: "execute"
        case .findFallback(let refusal): "find fallback: \(refusal.cause)"
        case .askSources(let splits): splits ? "split" : "source"
        case .fail(let refusal): "fail: \(refusal.error.message)"
        }
    }

    @Test func aLimitIsToldByWhatWasExceededAndNotByItsWording() throws {
        let (scanning, computing) = (routed(scanRowsMax: 10), routed())
        let reworded = LeibrixError(.limitExceeded, "too much")
        scanning.ended(scannedRows: 10)
        #expect(throws: LeibrixError.self) {
            try scanning.failed(LeibrixError(.limitExceeded, "max_scan_rows max_cpu_time"), exceededCPULimit: false)
        }
        #expect(step(scanning) == "execute")
        scanning.ended(scannedRows: 11)
        try scanning.failed(reworded, exceededCPULimit: false)
        try computing.failed(reworded, exceededCPULimit: true)
        #expect([step(scanning), step(computing)] == ["find fallback: limit", "find fallback: limit"])
        // A missing privilege is never a reason to ask the source.
        #expect(throws: LeibrixError.self) {
            try scanning.failed(LeibrixError(.permissionDenied, "denied"), exceededCPULimit: true)
        }
        computing.found(fallback: nil)
        #expect(step(computing) == "fail: too much")
    }

    @Test(arguments: [(ErrorCode.outOfReach, "split"), (.memoryBudget, "source")])
    func onlyAQueryWithinItsLimitsIsSplit(code: ErrorCode, wanted: String) throws {
        let routed = routed()
        var fallback = Fallback()
        (fallback.epochs, fallback.canSplit) = ((2, 3), true)
        try routed.failed(LeibrixError(code, "no"), exceededCPULimit: false)
        routed.found(fallback: fallback)
        #expect(step(routed) == wanted)
        routed.noteNewerSnapshot(ofDataset: "visits")
        #expect(routed.decision.route == .source && routed.decision.reason.contains("no longer has the snapshot"))
    }

    @Test func keysCompareBytesAndBits() {
        let keys = ["Caf\u{E9}", "Cafe\u{301}"].flatMap { settings in
            [0, -0.0, Double.nan].map { ResultKey(sql: "q", parameters: [.double($0)], settings: settings, version: 0) }
        }
        #expect(Set(keys + keys).count == 6)
    }

    @Test func aMillionEmptyAnswersStayWithinWhatTheTenantGrants() {
        let reserved = Lock(0)
        let cache = ResultCache(bytesMax: 64 << 20, entryBytesMax: 1 << 20) { bytes in
            reserved.withLock { reserved in
                guard reserved + bytes <= 2 << 20 else { return false }
                reserved += bytes
                return true
            }
        }
        let empty = CachedResult(columns: [], batches: [])
        for number in 0..<UInt64(1_000_000) {
            cache.insert(ResultKey(sql: "q", parameters: [], settings: "", version: number), empty)
        }
        #expect(cache.counts.bytes < 3 << 20 && cache.counts.entries > 1_000)
        #expect(cache.giveUpMemory())
        #expect(reserved.withLock { $0 } == 0)
    }
}
