// Quantiles of an expression. Its bounds are not known, so a histogram would sort out nothing, and a second pass would
// evaluate it again. Its values are gathered once for all fractions instead, and each selects among them.
internal import CScanKernels

/// The values of one expression, by group.
final class GatheredValues: Accumulator {
    private let input: Input
    let values: GroupedValues<Int64>

    init(_ input: Input, groups: Int, _ part: Part) throws(KernelError) {
        (self.input, values) = (input, try GroupedValues(groups: groups, part))
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (read, groups) = try worker.readValid(input, block, of: piece.scan, all)
        if input.kind == .real { read.convertToSortKeys(count: groups.numbers.count) }
        let integers = read.integers
        values.add(block, of: piece, groups) { integers[$0] }
    }

    func endPass() -> Bool {
        _ = values.order()
        return false
    }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {}
}

final class GatheredQuantile: Accumulator {
    private let measure: Measure
    private let gathered: GatheredValues

    init(_ measure: Measure, of gathered: GatheredValues) { (self.measure, self.gathered) = (measure, gathered) }

    func add(_ block: Block, of piece: Piece, _ groups: Groups, _ worker: Worker, slot: Int) {}

    func endPass() -> Bool { false }

    var extraDoubles: Int { 1 }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            let own = gathered.values.values(of: Int(groups[index]))
            guard own.count > 0 else {
                (column.nulls[index], column.extras[index]) = (true, 0)
                continue
            }
            let (ranks, weight) = measure.quantile.ranks(among: own.count)
            (column.nulls[index], column.extras[index]) = (false, weight)
            column.write(neighbours: own.select(ranks), of: measure, at: index)
        }
    }
}
