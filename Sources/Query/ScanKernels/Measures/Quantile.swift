// An exact median or percentile without sorting, in at most two passes:
//
// 1. Each group's values are counted in bins of equal width. That tells which bins hold the one or two values that
//    decide. If a bin is one value wide, they are known.
// 2. Otherwise only the values of those bins are gathered, and the deciding ones are selected among them.
internal import CScanKernels
internal import Synchronization

final class Quantile: Accumulator {
    /// What the first pass has found for a group.
    private struct Search {
        var firstBin: UInt32 = 1
        var lastBin: UInt32 = 0
        /// The group's range of `gathered`, and how far it is filled.
        var start: Int = 0
        var end: Int = 0
        /// Of the two values, in ascending order, from the first of `firstBin` on.
        var ranks: (Int, Int) = (0, 0)
        var weight: Double = 0
    }

    private let measure: Measure
    private let arena: Arena
    private let least: Int64
    private let shift: UInt64
    private let bins: Int
    private let histograms: GroupStates<UInt32>
    private let searches: Buffer<Search>
    private var gathered: Buffer<Int64>?
    private let mutex: Mutex<Void> = Mutex(())

    init(_ measure: Measure, groups: Int, _ part: Part) throws(KernelError) {
        (self.measure, arena) = (measure, part.arena)
        let bounds = measure.input.column.flatMap(part.pieces.bounds(ofColumn:)) ?? Int64.min...Int64.max
        let span = UInt64(bitPattern: bounds.upperBound &- bounds.lowerBound)
        let wanted = min(KernelLimits.quantileBinsMax, min(KernelLimits.histogramCellsMax, part.rowCount * 2) / groups)
        var shift: UInt64 = 0
        while shift < 63, span >> shift >= UInt64(max(wanted, 1)) { shift += 1 }
        (least, self.shift, bins) = (bounds.lowerBound, shift, Int(span >> shift) + 1)
        histograms = try GroupStates(count: groups * bins, part)
        searches = try arena.allocate(count: groups)
    }

    func add(_ block: Block, of piece: Piece, _ all: Groups, _ worker: Worker, slot: Int) throws(KernelError) {
        let (read, groups) = try worker.readValid(measure.input, block, of: piece.scan, all)
        let (values, numbers) = (read.integers, groups.numbers)
        if measure.input.kind == .real { read.convertToSortKeys(count: numbers.count) }
        let (least, shift, bins, searches) = (least, shift, bins, searches)
        @inline(__always)
        func bin(_ index: Int) -> Int {
            Int(
                truncatingIfNeeded: min(
                    UInt64(bitPattern: values[index] &- least) &>> shift, UInt64(truncatingIfNeeded: bins &- 1)))
        }
        guard let gathered else {
            let counts = histograms.slots[slot]
            for index in numbers.indices { counts[Int(numbers[index]) &* bins &+ bin(index)] &+= 1 }
            return
        }
        var found = 0
        let hits = worker.ids
        for index in numbers.indices {
            let (own, group) = (UInt32(truncatingIfNeeded: bin(index)), numbers[index])
            hits[found] = UInt32(truncatingIfNeeded: index)
            found &+=
                own &- searches[id: group].firstBin <= searches[id: group].lastBin &- searches[id: group].firstBin
                ? 1 : 0
        }
        guard found > 0 else { return }
        mutex.withLock { _ in
            for hit in 0..<found {
                let group = numbers[id: hits[hit]]
                gathered[searches[id: group].end] = values[id: hits[hit]]
                searches[id: group].end &+= 1
            }
        }
    }

    func endPass() throws(KernelError) -> Bool {
        guard gathered == nil else { return false }
        histograms.mergeCounts()
        var total = 0
        for group in searches.indices {
            let counts = histograms.total.slice(group * bins, count: bins)
            var (search, size) = Self.search(counts, measure.quantile)
            (search.start, search.end) = (total, total)
            (searches[group], total) = (search, total + size)
        }
        guard shift > 0, total > 0 else { return false }
        gathered = try arena.allocate(count: total)
        return true
    }

    /// With the number of values in the deciding bins.
    private static func search(_ counts: Buffer<UInt32>, _ quantile: lbx_kernel_quantile) -> (Search, Int) {
        var count = 0
        for bin in counts.indices { count &+= Int(counts[bin]) }
        guard count > 0 else { return (Search(), 0) }
        var search = Search()
        (search.ranks, search.weight) = quantile.ranks(among: count)
        var (bin, before) = (0, 0)
        while before + Int(counts[bin]) <= search.ranks.0 { (before, bin) = (before + Int(counts[bin]), bin + 1) }
        (search.firstBin, search.ranks) = (UInt32(bin), (search.ranks.0 - before, search.ranks.1 - before))
        var size = Int(counts[bin])
        while size <= search.ranks.1 { (size, bin) = (size + Int(counts[bin + 1]), bin + 1) }
        search.lastBin = UInt32(bin)
        return (search, size)
    }

    var extraDoubles: Int { 1 }

    func write(_ groups: Buffer<UInt32>, to column: ResultColumn) {
        for index in groups.indices {
            let search = searches[id: groups[index]]
            (column.nulls[index], column.extras[index]) = (search.firstBin > search.lastBin, search.weight)
            var neighbours = (least &+ Int64(search.firstBin), least &+ Int64(search.lastBin))
            if let own = gathered?.slice(search.start, count: search.end - search.start), own.count > 0 {
                neighbours = own.select(search.ranks)
            }
            column.write(neighbours: neighbours, of: measure, at: index)
        }
    }
}

extension ResultColumn {
    /// The two values that decide a quantile, given in ascending order.
    func write(neighbours: (Int64, Int64), of measure: Measure, at index: Int) {
        let halves = values.viewed(as: Int64.self)
        let (low, high) = measure.quantile.is_descending ? (neighbours.1, neighbours.0) : neighbours
        (halves[2 * index], halves[2 * index + 1]) =
            measure.input.kind == .real ? (flipNegative(low), flipNegative(high)) : (low, high)
    }
}

extension lbx_kernel_quantile {
    /// The ascending ranks of the two values that decide, and the share of the one that is second in the quantile's
    /// order. The arithmetic is that of DuckDB's quantile_cont and quantile_disc, whose results these must equal.
    func ranks(among count: Int) -> ((Int, Int), Double) {
        let place = Double(count - 1) * fraction
        var (first, second) = (Int(place.rounded(.down)), Int(place.rounded(.up)))
        let weight = is_discrete ? 0 : place - Double(first)
        if is_discrete {
            let after =
                denominator != 0
                ? Int(Int128(count) * Int128(denominator - numerator) / Int128(denominator))
                : Int((Double(count) - Double(count) * fraction).rounded(.down))
            first = max(1, count - after) - 1
            second = first
        }
        return (is_descending ? (count - 1 - second, count - 1 - first) : (first, second), weight)
    }
}

extension Buffer<Int64> {
    /// The elements of two ranks that are equal or next to each other.
    func select(_ ranks: (Int, Int)) -> (Int64, Int64) {
        let low = select(ranks.0)
        return (low, ranks.1 == ranks.0 ? low : slice(ranks.1, count: count - ranks.1).select(0))
    }

    /// The element of a rank, with all lesser ones moved before it and all greater ones behind (Hoare's quickselect).
    func select(_ rank: Int) -> Int64 {
        var (low, high, seed) = (0, count - 1, UInt64(count))
        while low < high {
            seed = mix(seed, 1)
            let pivot = self[low + Int(seed % UInt64(high - low + 1))]
            var (left, right) = (low, high)
            while left <= right {
                while self[left] < pivot { left &+= 1 }
                while self[right] > pivot { right &-= 1 }
                guard left <= right else { break }
                (self[left], self[right]) = (self[right], self[left])
                (left, right) = (left &+ 1, right &- 1)
            }
            if rank <= right { high = right } else if rank >= left { low = left } else { break }
        }
        return self[rank]
    }
}
