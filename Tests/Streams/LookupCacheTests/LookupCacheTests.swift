import Base
import Columnar
import Foundation
import LookupCache
import Testing

@Suite struct LookupCacheTests {
    private func key(_ number: Int) -> LookupKey { LookupKey(columns: [0], values: [.integer(Int64(number))]) }

    /// Reads keys as a join does, and returns the misses.
    @discardableResult
    private func read(_ numbers: Range<Int>, _ cache: inout MemoryCache) -> Int {
        var misses = 0
        for number in numbers where cache.read(key(number)) == nil {
            misses += 1
            _ = cache.insert(CachedRows([key(number).values], expiresMicros: 1), for: key(number))
        }
        return misses
    }

    @Test func aScanLeavesHotKeysCached() {
        var cache = MemoryCache(bytesMax: 20_000)
        for _ in 0..<2 { read(0..<70, &cache) }
        #expect(read(1_000..<6_000, &cache) == 5_000)
        #expect(read(0..<70, &cache) == 0)
        #expect(cache.bytes <= 20_000)
    }

    @Test func aNewWorkingSetReplacesTheOld() {
        var cache = MemoryCache(bytesMax: 20_000)
        for _ in 0..<5 { read(0..<80, &cache) }
        for _ in 0..<10 { read(100..<170, &cache) }
        #expect(read(100..<170, &cache) == 0)
    }

    @Test func anOversizedValueEvictsNothingElse() {
        var cache = MemoryCache(bytesMax: 2_000)
        read(0..<5, &cache)
        let large = CachedRows([[.string(String(repeating: "x", count: 3_000))]], expiresMicros: 1)
        #expect(cache.insert(large, for: key(9)).map(\.key) == [key(9)])
        #expect(cache.rowCount == 5)
    }

    @Test func theDiskGivesTheLatestValueOrNone() throws {
        let disk = try DiskCache(in: NSTemporaryDirectory(), bytesMax: 16_384)
        var latest: [Int: [UInt8]] = [:]
        for step in 0..<3_000 {
            let (number, other) = (step * 7 % 101, step * 13 % 101)
            let value = [UInt8](repeating: UInt8(step % 251), count: step * 31 % 700)
            try disk.write(value, for: key(number))
            latest[number] = value
            #expect(try disk.read(key(number)) == value)
            #expect([nil, latest[other]].contains(try disk.read(key(other))))
        }
    }

    @Test(arguments: [0, 1, 2, 100, 10_000]) func aFilterHasEveryKeyAndFewOthers(count: Int) {
        let filter = XorFilter(Array(0..<count) + Array(0..<count))
        #expect(filter.keyCount == count)
        #expect((0..<count).allSatisfy { filter.mayContain($0) })
        #expect((count..<count + 10_000).count { filter.mayContain($0) } < 80)
    }
}
