import Platform
import Testing

@testable import ScanKernels

@Suite struct InternerTests {
    private func intern<Key>(_ keys: [Key], into interner: Interner<Key>) -> [Int] {
        let scratch = (Storage<Key>(count: keys.count), Storage<UInt64>(count: keys.count))
        let ids = Storage<UInt32>(count: keys.count)
        defer { extendLifetime((scratch, ids)) }
        for index in keys.indices { scratch.0.buffer[index] = keys[index] }
        interner.intern(scratch.0.buffer, hashes: scratch.1.buffer, into: ids.buffer)
        return ids.buffer.map { Int($0) }
    }

    @Test func idsFollowTheFirstAppearanceAndSurviveGrowth() {
        var (dice, known) = (SeededGenerator(seed: 1), [Int64: Int]())
        let interner = Interner<Int64>()
        for _ in 0..<60 {
            let keys = (0..<2_000).map { _ in Int64(dice.next() % 90_000) << 40 }
            for key in keys where known[key] == nil { known[key] = known.count }
            #expect(intern(keys, into: interner) == keys.map { known[$0] })
        }
        #expect(interner.count == known.count)
    }

    @Test func textsThatDifferInOneByteOrInLengthStayApart() {
        let bytes = Storage<UInt8>(count: 41, zeroed: true)
        defer { extendLifetime(bytes) }
        bytes.buffer[20] = 1
        // For each length: all zeros, and a one at each place.
        let texts = (0...20).flatMap { length in (20 - length...20).map { bytes.buffer.slice($0, count: length) } }
        let interner = Interner<Text>()
        #expect(intern(texts + texts, into: interner) == Array(texts.indices) + texts.indices)
    }

    @Test func selectingFindsEachRankAmongDuplicates() {
        var dice = SeededGenerator(seed: 2)
        for count in 1...60 {
            let values = (0..<count).map { _ in Int64(dice.next() % UInt64(1 + count / 2)) }
            for rank in values.indices {
                let storage = Storage<Int64>(count: count)
                defer { extendLifetime(storage) }
                for index in values.indices { storage.buffer[index] = values[index] }
                #expect(storage.buffer.select(rank) == values.sorted()[rank])
            }
        }
    }
}
