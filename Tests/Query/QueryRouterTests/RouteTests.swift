import Acceleration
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
        facts.sourceReason = "it is loading"
        #expect(decide(facts).route == .source && decide(facts).reason == "it is loading")
    }

    @Test func equalQueriesWaitForTheFirst() {
        let running = RunningQueries()
        let woken = Lock(0)
        let key = ResultKey(sql: "q", parameters: [], settings: "", version: 0)
        #expect(running.begin(key) && !running.begin(key))
        running.wait(for: key) { woken.withLock { $0 += 1 } }
        #expect(woken.withLock { $0 } == 0)
        running.end(key)
        running.wait(for: key) { woken.withLock { $0 += 1 } }
        #expect(woken.withLock { $0 } == 2)
        #expect(running.begin(key))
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
