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

    @Test func aViewIgnoresLaterKeysWhichThenKeepTheirIds() {
        let interner = Interner<Int64>()
        let keys = Storage<Int64>(count: 200)
        let (hashes, ids) = (Storage<UInt64>(count: 200), Storage<UInt32>(count: 200))
        defer { extendLifetime((keys, hashes, ids)) }
        for index in 0..<200 { keys.buffer[index] = Int64(index) }
        _ = intern(Array(0..<20), into: interner)
        let view = interner.view
        // The first go into the view's table, and the others into a larger one.
        _ = intern(Array(20..<40), into: interner)
        _ = intern(Array(40..<150), into: interner)
        let absentCount = view.find(keys.buffer, hashes: hashes.buffer, into: ids.buffer)
        #expect(absentCount == 180)
        interner.add(absentCount, of: keys.buffer, hashes: hashes.buffer, into: ids.buffer)
        #expect(ids.buffer.map { Int($0) } == Array(0..<200))
    }

    @Test func threadsThatShareADictionaryGiveEachValueOneId() async {
        let dictionary = ValueDictionary(.integer)
        let pool = BlockingPool(name: "interning", threads: 4)
        @Sendable func number(seed: UInt64) -> [Int64: UInt32] {
            var (dice, found) = (SeededGenerator(seed: seed), [Int64: UInt32]())
            let (memory, nulls) = (Storage<Int128>(count: 2_048), Storage<Bool>(count: 2_048))
            let (hashes, ids) = (Storage<UInt64>(count: 2_048), Storage<UInt32>(count: 2_048))
            defer { extendLifetime((memory, nulls, hashes, ids)) }
            let values = Values(memory: memory.buffer, nulls: nulls.buffer)
            for _ in 0..<80 {
                for index in 0..<2_048 { values.integers[index] = Int64(dice.next() % 120_000) }
                _ = dictionary.intern(values, hashes: hashes.buffer, into: ids.buffer)
                for index in 0..<2_048 { found[values.integers[index]] = ids.buffer[index] }
            }
            return found
        }
        let all = await withTaskGroup(of: [Int64: UInt32].self) { group in
            for seed in UInt64(1)...4 { group.addTask { (try? await pool.run { number(seed: seed) }) ?? [:] } }
            return await group.reduce(into: [Int64: Set<UInt32>]()) { all, found in
                for (value, id) in found { all[value, default: []].insert(id) }
            }
        }
        #expect(all.count > 100_000 && all.count == dictionary.size.count)
        #expect(all.values.flatMap { $0 }.sorted() == Array(0..<UInt32(all.count)))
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
