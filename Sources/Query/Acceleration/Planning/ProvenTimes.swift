// A bounded filter is dropped for the rows whose bounds prove it, so that a rollup without it serves them:
//
//   WHERE day >= '03-10' AND at >= '03-10 09:30'       row groups    [ 03-06 … 03-11 ][ 03-11 … 03-17 ][ 03-17 …
//                                                      `at` is          undecided          proven        proven
//                                                      read from        ── the dataset ──┤├── the rollup, from 03-12
internal import DuckDBKit

extension EpochAggregate {
    var boundedFilters: String { terms.filter(\.isBounded).map(\.signature).sorted().joined(separator: ",") }

    /// The longest part of the query's time range in which all rows of the epoch pass the bounded filters; nil if there
    /// is none. It is for an epoch in which some row may not.
    func provenTimes(of epoch: ArraySlice<Slice>) -> TickRange? {
        let times: [ClosedRange<Int64>] = epoch.compactMap(\.times)
        guard let range, let first = times.map(\.lowerBound).min(), let last = times.map(\.upperBound).max() else {
            return nil
        }
        let (low, high): (Int64, Int64) = (max(range.low, first), min(range.high, last))
        // Infinities, and bounds that are not known, leave no room to round to buckets.
        guard low > .min / 2, high < .max / 2 else { return nil }
        var (gaps, start): ([TickRange], Int64) = ([], low)
        for unproven in epoch.compactMap(\.unprovenTimes).sorted(by: { $0.lowerBound < $1.lowerBound }) {
            if unproven.lowerBound > start {
                gaps.append(TickRange(low: start, high: min(unproven.lowerBound - 1, high)))
            }
            start = max(start, min(unproven.upperBound, high) + 1)
        }
        gaps.append(TickRange(low: start, high: high))
        guard var longest = gaps.filter({ $0.low <= $0.high }).max(by: { $0.high - $0.low < $1.high - $1.low }) else {
            return nil
        }
        // The epoch has no rows beyond its own bounds, so its first and last buckets are whole.
        if longest.low == first, range.low <= first { longest.low = .min }
        if longest.high == last, range.high >= last { longest.high = .max }
        return longest
    }
}
