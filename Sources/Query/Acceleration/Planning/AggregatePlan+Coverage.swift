// The audit of a plan's steps. It looks only at what the steps will read, and shares no code with their choice.
internal import DuckDBKit

extension AggregatePlan {
    /// Whether each row in the query's time range is in exactly one step, and no other row in any.
    /// `merged` are the slices of the one cached partial that names no rows.
    func coversEachRowOnce(merged: Set<PartialCache.Key>) -> Bool {
        var byFirstRow: [Int: [(rows: Range<Int>, range: TickRange?)]] = [:]
        var (rollupRows, unions): (Int, Int) = (0, 0)
        for step in steps {
            switch step {
            case .cached(_, nil, _): unions += 1
            case .cached(_, let rows?, let range), .scan(let rows, let range), .kernel(let rows, let range):
                if !rows.isEmpty { byFirstRow[rows.lowerBound, default: []].append((rows, range)) }
            case .rollup(_, let rows, _): rollupRows += rows.count
            }
        }
        var byEpoch: [UInt64: [TickRange?]] = [:]
        for use in uses {
            for epoch in use.epochs {
                byEpoch[epoch.id, default: []].append(epoch.range)
                rollupRows -= use.rollup.places[epoch.id]?.rows.count ?? 0
            }
        }
        guard rollupRows == 0, unions == (merged.isEmpty ? 0 : 1) else { return false }
        for epoch in aggregate.epochs {
            for (ordinal, slice) in epoch.enumerated() where !slice.rows.isEmpty && !slice.isPruned {
                let own: [(rows: Range<Int>, range: TickRange?)] = byFirstRow[slice.rows.lowerBound] ?? []
                let key = PartialCache.Key(
                    epoch: slice.epoch, slice: ordinal, range: nil, time: nil, lookupVersion: slice.lookupVersion)
                var ranges: [TickRange?] = own.map(\.range) + byEpoch[slice.epoch, default: []]
                if merged.contains(key) { ranges.append(nil) }
                guard own.allSatisfy({ $0.rows == slice.rows }), tile(slice, with: ranges) else { return false }
            }
        }
        return true
    }

    /// A range that is nil stands for all rows, also those without a time.
    private func tile(_ slice: EpochAggregate.Slice, with ranges: [TickRange?]) -> Bool {
        guard let wanted = aggregate.range else { return ranges == [nil] }
        guard !slice.hasNullTimes || !ranges.contains(nil) else { return false }
        guard let times = slice.times else { return true }
        func inSlice(_ range: TickRange?) -> ClosedRange<Int64>? {
            let low: Int64 = max(range?.low ?? .min, times.lowerBound)
            let high: Int64 = min(range?.high ?? .max, times.upperBound)
            return low <= high ? low...high : nil
        }
        let parts: [ClosedRange<Int64>] = ranges.compactMap(inSlice).sorted { $0.lowerBound < $1.lowerBound }
        return parts.first?.lowerBound == inSlice(wanted)?.lowerBound
            && parts.last?.upperBound == inSlice(wanted)?.upperBound
            && zip(parts, parts.dropFirst()).allSatisfy { $0.upperBound < .max && $0.upperBound + 1 == $1.lowerBound }
    }
}
