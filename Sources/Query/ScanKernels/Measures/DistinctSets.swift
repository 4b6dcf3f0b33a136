// The distinct values of an integer column themselves, for a count that other workers' rows add to. Their layout is
// described at lbx_kernel_result. They stay in the part's arena until the host has taken them.

/// Where groups × values are few: one bit for each pair.
final class DenseSets: Accumulator {
    private let numbering: Numbering
    private let bits: GroupStates<UInt64>
    private let wordsPerGroup: Int
    /// The low 32 bits of the value that bit 0 stands for.
    private let first: UInt32

    var extraDoubles: Int { 1 }

    /// nil where the bitmaps would be nearly empty.
    init?(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        guard let column = input.column, let bounds = Numbering.denseBounds(of: column, part.run.request, part.pieces)
        else { return nil }
        let numbering = try Numbering(input, part)
        guard DistinctBitmaps.suits(numbering, groups: groups, rows: part.rowCount) else { return nil }
        (self.numbering, wordsPerGroup) = (numbering, wordCount(bits: numbering.count))
        first = UInt32(truncatingIfNeeded: bounds.lowerBound)
        bits = try GroupStates(count: wordsPerGroup * groups, part)
    }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        _ = try numbering.read(block, of: piece, worker, into: worker.ids)
        let (bits, ids, numbers, stride) = (bits.slots[slot], worker.ids, groups.numbers, wordsPerGroup * 64)
        for index in numbers.indices { bits.set(Int(numbers[index]) &* stride &+ Int(ids[index])) }
    }

    func endPass() -> Bool {
        bits.merge(|)
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        let null = Int(numbering.nullId)
        for index in groups.indices {
            let own = bits.total.slice(Int(groups[index]) * wordsPerGroup, count: wordsPerGroup)
            own[null >> 6] &= ~(1 << UInt64(null & 63))
            (column.values[index], column.extras[index]) = (own.addressAndCount, Double(first))
        }
    }
}

/// Otherwise each row's group and value are listed, and then ordered by group.
final class ListedSets: Accumulator {
    /// In the place of a row whose value is NULL.
    private static let absent: UInt64 = .max

    private let input: Input
    private let pairs: Buffer<UInt64>
    private let values: Buffer<UInt32>
    /// Where each group's values end, once they are ordered.
    private let ends: Buffer<Int>

    var extraDoubles: Int { 1 }

    init(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        self.input = input
        pairs = try part.arena.allocate(count: part.rowCount)
        values = try part.arena.allocate(count: part.rowCount)
        ends = try part.arena.allocate(count: groups + 1, zeroed: true)
    }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let read = try worker.read(input, block, of: piece.scan)
        let own = pairs.slice(piece.offset + block.position, count: block.count)
        for index in own.indices {
            let pair = UInt64(groups.numbers[index]) << 32 | UInt64(UInt32(truncatingIfNeeded: read.integers[index]))
            own[index] = read.hasNulls && read.nulls[index] ? Self.absent : pair
        }
    }

    /// A counting sort.
    func endPass() -> Bool {
        for index in pairs.indices where pairs[index] != Self.absent { ends[Int(pairs[index] >> 32) + 1] += 1 }
        for group in 1..<ends.count { ends[group] += ends[group - 1] }
        for index in pairs.indices where pairs[index] != Self.absent {
            let group = Int(pairs[index] >> 32)
            values[ends[group]] = UInt32(truncatingIfNeeded: pairs[index])
            ends[group] += 1
        }
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            let group = Int(groups[index])
            let start = group == 0 ? 0 : ends[group - 1]
            column.values[index] = values.slice(start, count: ends[group] - start).addressAndCount
            column.extras[index] = -1
        }
    }
}

extension Buffer {
    fileprivate var addressAndCount: Int128 { unsafe Int128(count) << 64 | Int128(UInt(bitPattern: base)) }
}
