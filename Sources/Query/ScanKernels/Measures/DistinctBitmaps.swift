/// count(DISTINCT …) where groups × ids are few: one bit for each pair.
final class DistinctBitmaps: Accumulator {
    private let numbering: Numbering
    private let bits: GroupStates<UInt64>
    private let wordsPerGroup: Int
    private let counts: Buffer<UInt32>

    static func suits(_ numbering: Numbering, groups: Int, rows: Int) -> Bool {
        let limit = min(KernelLimits.distinctBitsMax, (rows + 512) * KernelLimits.distinctBitsPerRow)
        return wordCount(bits: numbering.count) * groups <= limit / 64
    }

    init(_ numbering: Numbering, groups: Int, _ part: Part) throws(KernelError) {
        (self.numbering, wordsPerGroup) = (numbering, wordCount(bits: numbering.count))
        bits = try GroupStates(count: wordsPerGroup * groups, part)
        counts = try part.arena.allocate(count: groups)
    }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        _ = try numbering.read(block, of: piece, worker, into: worker.ids)
        let (bits, ids, numbers, stride) = (bits.slots[slot], worker.ids, groups.numbers, wordsPerGroup * 64)
        for index in numbers.indices { bits.set(Int(numbers[index]) &* stride &+ Int(ids[index])) }
    }

    func endPass() -> Bool {
        bits.merge(|)
        for group in counts.indices {
            let own = bits.total.slice(group * wordsPerGroup, count: wordsPerGroup)
            counts[group] = UInt32(own.bitCount() - (own.has(Int(numbering.nullId)) ? 1 : 0))
        }
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) { column.write(counts, of: groups) }
}
