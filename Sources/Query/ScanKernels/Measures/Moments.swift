// The means of one or two doubles and their sums of squared and multiplied deviations, for variance and regression.
//
// A worker sums the distances from the first pair that it sees of a group, which keeps the sums small where the values
// lie far from zero, and exactly zero where they do not vary. Workers' results are merged as in Chan, Golub and LeVeque,
// "Updating formulae and a pairwise algorithm for computing sample variances" (1979).
internal import CScanKernels

final class Moments: Accumulator {
    private struct Sums {
        var count, originX, originY, x, y, xx, yy, xy: Double

        @inline(__always)
        mutating func add(x newX: Double, y newY: Double) {
            if count == 0 { (originX, originY) = (newX, newY) }
            let (dx, dy) = (newX - originX, newY - originY)
            (count, x, y, xx, yy, xy) = (count + 1, x + dx, y + dy, xx + dx * dx, yy + dy * dy, xy + dx * dy)
        }

        var moments: lbx_kernel_moments {
            guard count > 0 else { return lbx_kernel_moments() }
            return lbx_kernel_moments(
                count: count, mean_x: originX + x / count, mean_y: originY + y / count, xx: xx - x * x / count,
                yy: yy - y * y / count, xy: xy - x * y / count)
        }
    }

    private let measure: Measure
    private let states: GroupStates<Sums>

    init(_ measure: Measure, groups: Int, _ part: Part) throws(KernelError) {
        (self.measure, states) = (measure, try GroupStates(count: groups, part))
    }

    /// The two inputs are NULL in the same rows.
    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        func read(_ input: Input) throws(KernelError) -> (Buffer<Double>, Buffer<UInt32>) {
            let (values, groups) = try worker.readValid(input, block, of: piece.scan, all)
            if input.kind == .integer {
                for index in groups.numbers.indices { values.reals[index] = Double(values.integers[index]) }
            }
            return (values.reals.prefix(groups.numbers.count), groups.numbers)
        }
        var (xs, numbers) = try read(measure.input)
        var ys = xs
        if let second = measure.second {
            let copy = worker.hashes.viewed(as: Double.self)
            copy.copy(from: xs)
            (xs, (ys, numbers)) = (copy, try read(second))
        }
        let states = states.slots[slot]
        guard all.isConstant, numbers.count > 0 else {
            for index in numbers.indices { states[id: numbers[index]].add(x: xs[index], y: ys[index]) }
            return
        }
        // In registers, so that no row waits for the store of the one before.
        var sums = states[id: numbers[0]]
        for index in numbers.indices { sums.add(x: xs[index], y: ys[index]) }
        states[id: numbers[0]] = sums
    }

    func endPass() -> Bool { false }

    var extraDoubles: Int { MemoryLayout<lbx_kernel_moments>.size / 8 }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        let results = column.extras.viewed(as: lbx_kernel_moments.self)
        for index in groups.indices {
            results[index] = states.slots.reduce(lbx_kernel_moments()) { $0.merging($1[id: groups[index]].moments) }
        }
    }
}

extension lbx_kernel_moments {
    fileprivate func merging(_ other: lbx_kernel_moments) -> lbx_kernel_moments {
        guard count > 0, other.count > 0 else { return count > 0 ? self : other }
        let share = other.count / (count + other.count)
        let (x, y, weight) = (other.mean_x - mean_x, other.mean_y - mean_y, count * share)
        return lbx_kernel_moments(
            count: count + other.count, mean_x: mean_x + x * share, mean_y: mean_y + y * share,
            xx: xx + other.xx + weight * x * x, yy: yy + other.yy + weight * y * y, xy: xy + other.xy + weight * x * y)
    }
}
