internal import DuckDBKit

extension TickRange {
    func overlaps(_ times: ClosedRange<Int64>?) -> Bool {
        guard let times else { return false }
        return max(low, times.lowerBound) <= min(high, times.upperBound)
    }

    /// Without the bounds that all rows of the slices meet; nil if it holds all these rows.
    func clipped(to slices: ArraySlice<EpochAggregate.Slice>) -> TickRange? {
        var clipped = TickRange(low: .min, high: .max)
        var cuts = false
        for slice in slices {
            cuts = cuts || slice.hasNullTimes
            guard let times = slice.times else { continue }
            if times.lowerBound < low { (clipped.low, cuts) = (low, true) }
            if times.upperBound > high { (clipped.high, cuts) = (high, true) }
        }
        return cuts ? clipped : nil
    }

    /// The buckets that lie whole in the range; nil if there is none.
    func wholeBuckets(of width: Int64) -> TickRange? {
        func start(_ ticks: Int64) -> Int64 { ticks - (ticks % width + width) % width }
        let whole = TickRange(
            low: low == .min ? low : start(low + width - 1), high: high == .max ? high : start(high + 1) - 1)
        return whole.low <= whole.high ? whole : nil
    }

    /// What is left at its ends.
    func subtracting(_ whole: TickRange) -> [TickRange] {
        var edges: [TickRange] = []
        if low < whole.low { edges.append(TickRange(low: low, high: whole.low - 1)) }
        if high > whole.high { edges.append(TickRange(low: whole.high + 1, high: high)) }
        return edges
    }
}

extension EpochAggregate {
    /// The slices of each epoch.
    var epochs: [ArraySlice<Slice>] {
        var epochs: [ArraySlice<Slice>] = []
        var start = 0
        for index in slices.indices where index + 1 == slices.count || slices[index + 1].epoch != slices[index].epoch {
            epochs.append(slices[start...index])
            start = index + 1
        }
        return epochs
    }
}

extension ArraySlice<EpochAggregate.Slice> {
    var epoch: UInt64 { self[startIndex].epoch }
    var rows: Range<Int> { self[startIndex].rows.lowerBound..<self[endIndex - 1].rows.upperBound }
}
