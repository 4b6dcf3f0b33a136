import Testing

@testable import DatasetEngine

struct ReadCacheTests {
    /// Returns how many of a table's files had to be read.
    private func use(_ table: String, files: Range<Int>, _ cache: inout ReadCache<Int>) -> Int {
        let keys = files.map { "\(table)/\($0)" }
        let missing = cache.beginUse(of: keys)
        for place in missing { cache.insert(place, rows: 10, for: keys[place]) }
        _ = cache.endUse()
        #expect(keys.allSatisfy { cache[$0] != nil })
        return missing.count
    }

    @Test func aTableAboveTheLimitIsReadOnce() {
        var cache = ReadCache<Int>(rowsMax: 100)
        #expect(use("large", files: 0..<50, &cache) == 50)
        #expect(use("small", files: 0..<2, &cache) == 2)
        #expect(use("large", files: 0..<51, &cache) == 1)
    }

    @Test func filesThatAreNoLongerUsedGoFirst() {
        var cache = ReadCache<Int>(rowsMax: 100)
        for round in 0..<20 {
            #expect(use("steady", files: 0..<2, &cache) == (round == 0 ? 2 : 0))
            #expect(use("rewritten", files: round..<round + 1, &cache) == 1)
        }
        #expect((0..<20).count { cache["rewritten/\($0)"] != nil } <= 8)
    }
}
