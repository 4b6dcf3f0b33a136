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
        for index in groups.indices {
            let own = bits.total.slice(Int(groups[index]) * wordsPerGroup, count: wordsPerGroup)
            own.clear(Int(numbering.nullId))
            (column.values[index], column.extras[index]) = (own.addressAndCount, Double(first))
        }
    }
}

/// Otherwise each row's value is listed.
final class ListedSets: Accumulator {
    private let input: Input
    private let listed: GroupedValues<UInt32>

    var extraDoubles: Int { 1 }

    init(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        (self.input, listed) = (input, try GroupedValues(groups: groups, part))
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (read, groups) = try worker.readValid(input, block, of: piece.scan, all)
        listed.add(block, of: piece, groups) { UInt32(truncatingIfNeeded: read.integers[$0]) }
    }

    func endPass() -> Bool {
        _ = listed.order()
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            column.values[index] = listed.values(of: Int(groups[index])).addressAndCount
            column.extras[index] = -1
        }
    }
}
