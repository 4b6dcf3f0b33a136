/// How often each value occurs in each group, for a quantile that other workers' rows add to. Doubles are counted by
/// their sort keys.
final class ValueCounts: Accumulator {
    private enum Counts {
        /// For each group a cell for each value from the least on.
        case histograms(GroupStates<UInt32>, least: Int64, cells: Int)
        /// Where those would be nearly empty.
        case listed(GroupedValues<Int64>)
    }

    private let input: Input
    private let counts: Counts

    var extraDoubles: Int { 2 }

    init(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        self.input = input
        let cellsMax = min(KernelLimits.histogramCellsMax, part.rowCount * 8) / groups
        if let bounds = input.column.flatMap(part.pieces.bounds(ofColumn:)),
            Int128(bounds.upperBound) - Int128(bounds.lowerBound) < cellsMax
        {
            let cells = Int(bounds.upperBound - bounds.lowerBound) + 1
            counts = .histograms(try GroupStates(count: groups * cells, part), least: bounds.lowerBound, cells: cells)
        } else {
            counts = .listed(try GroupedValues(groups: groups, part))
        }
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (read, groups) = try worker.readValid(input, block, of: piece.scan, all)
        let (values, numbers) = (read.integers, groups.numbers)
        if input.kind == .real { read.convertToSortKeys(count: numbers.count) }
        switch counts {
        case .histograms(let states, let least, let cells):
            let (own, last) = (states.slots[slot], UInt64(cells - 1))
            // A page that cannot be read is seen as zeros until the run ends with an error.
            for index in numbers.indices {
                let cell = min(UInt64(bitPattern: values[index] &- least), last)
                own[Int(numbers[index]) &* cells &+ Int(truncatingIfNeeded: cell)] &+= 1
            }
        case .listed(let listed): listed.add(block, of: piece, groups) { values[$0] }
        }
    }

    func endPass() -> Bool {
        switch counts {
        case .histograms(let states, _, _): states.mergeCounts()
        case .listed(let listed): _ = listed.order()
        }
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            let group = Int(groups[index])
            switch counts {
            case .histograms(let states, let least, let cells):
                column.values[index] = states.total.slice(group * cells, count: cells).addressAndCount
                column.extras[2 * index] = 0
                column.extras.viewed(as: Int64.self)[2 * index + 1] = least
            case .listed(let listed):
                column.values[index] = listed.values(of: group).addressAndCount
                (column.extras[2 * index], column.extras[2 * index + 1]) = (-1, 0)
            }
        }
    }
}
