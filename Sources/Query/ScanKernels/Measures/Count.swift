/// The rows whose input is not NULL; without an input, all.
final class Count: Accumulator {
    private let input: Input?
    private let states: GroupStates<UInt32>

    init(_ input: Input?, groups: Int, _ part: Part) throws(KernelError) {
        (self.input, states) = (input, try GroupStates(count: groups, part))
    }

    /// After the first pass.
    var counts: Buffer<UInt32> { states.total }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        guard let input else { return states.count(groups, slot: slot) }
        states.count(try worker.readValid(input, block, of: piece.scan, groups).groups, slot: slot)
    }

    func endPass() -> Bool {
        states.mergeCounts()
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) { column.write(counts, of: groups) }
}
