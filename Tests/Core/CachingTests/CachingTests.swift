import Caching
import Columnar
import Platform
import Testing

@Suite struct CachingTests {
    @Test func aVersionedCacheFreesTheEntriesOfOlderVersions() {
        final class Plan: Sendable {}
        struct Watch { weak var plan: Plan? }
        let cache = VersionedCache<String, Plan>(countMax: 100)
        var watches: [Watch] = []
        func insert(_ key: String, _ version: UInt64) {
            let plan = Plan()
            watches.append(Watch(plan: plan))
            cache.insert(plan, for: key, version: version)
        }
        for version in 1...UInt64(20) {
            insert("repeated", version)
            insert("only in \(version)", version)
            #expect(watches.count { $0.plan != nil } == 2)
        }
        // From a statement that began before the last publication.
        insert("late", 19)
        #expect(watches.count { $0.plan != nil } == 2)
        #expect(cache.value(for: "repeated", version: 20) != nil && cache.value(for: "only in 20", version: 20) != nil)
        #expect(cache.value(for: "repeated", version: 19) == nil && cache.value(for: "repeated", version: 21) == nil)
        #expect(cache.value(for: "late", version: 19) == nil && cache.value(for: "late", version: 20) == nil)
    }

    @Test func aSparedEntryOutlastsAFloodUntilItsRoundsAreUsedUp() {
        var cache: LRUCache<Int, Int> = LRUCache(countMax: 4)
        cache.insert(0, for: 0, spareRounds: 2)
        for flood in [1...9, 10...18] {
            for key in flood { cache.insert(key, for: key) }
            #expect(cache.value(for: 0) == 0)
        }
        for key in 20...40 { cache.insert(key, for: key) }
        #expect(cache.value(for: 0) == nil && cache.count == 4)
    }

    /// The model is a list in the order of use.
    @Test func anLRUCacheAgreesWithItsModel() {
        var dice = SeededGenerator(seed: 7)
        var cache = LRUCache<UInt64, Int>(countMax: 8)
        var model: [(key: UInt64, value: Int, cost: Int)] = []
        for step in 0..<5_000 {
            let (key, cost) = (dice.next() % 14, Int(dice.next() % 10))
            let known = model.firstIndex { $0.key == key }
            switch dice.next() % 8 {
            case 0:
                cache.evict(toCost: cost * 5)
                while model.reduce(0, { $0 + $1.cost }) > cost * 5 { model.removeFirst() }
            case 1..<5:
                cache.insert(step, for: key, cost: cost)
                if let known { model.remove(at: known) } else if model.count == 8 { model.removeFirst() }
                model.append((key, step, cost))
            default:
                let (found, wanted) = (cache.value(for: key), known.map { model[$0].value })
                #expect(found == wanted)
                if let known { model.append(model.remove(at: known)) }
            }
            let total = model.reduce(0) { $0 + $1.cost }
            #expect(cache.count == model.count && cache.cost == total)
        }
    }

    @Test func waitersGetTheOutcomeOfTheFirst() {
        let flights = SingleFlight<String, Int>()
        let heard = Lock<[Int?]>([])
        #expect(flights.begin("q") && !flights.begin("q") && flights.begin("other"))
        flights.wait(for: "q") { outcome in heard.withLock { $0.append(outcome) } }
        #expect(heard.withLock { $0 } == [])
        #expect(flights.waiterCount(for: "q") == 1)
        flights.end("q", with: 7)
        flights.wait(for: "q") { outcome in heard.withLock { $0.append(outcome) } }
        #expect(heard.withLock { $0 } == [7, nil])
        #expect(flights.begin("q"))
    }

    @Test func exactValuesCompareBitsAndBytes() {
        let scalars: [Value] = [
            .double(0), .double(-0.0), .double(.nan), .real(0), .real(-0.0), .real(.nan), "Caf\u{E9}", "Cafe\u{301}",
            .structure([.init("\u{E9}", 1)]), .structure([.init("e\u{301}", 1)]),
        ]
        let values = scalars.flatMap { value -> [Value] in
            [value, .list([value]), .structure([.init("f", value)]), .map([.init(1, value)]), .map([.init(value, 1)])]
        }
        #expect(Set((values + values).map { ExactValues(wrappedValue: [$0]) }).count == values.count)
    }
}
