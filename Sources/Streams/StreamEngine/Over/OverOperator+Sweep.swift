// Frees the partitions that can affect no result any more: their frames reach no later row, or their key is a window
// that has closed.
internal import Columnar

extension OverOperator {
    /// All rows before the watermark have entered their partitions.
    func sweep(_ watermark: Int64, _ lifetime: Int64) {
        for number in 0..<directory.used {
            let partition: Memory = directory.record(number)
            guard directory.isLive(partition), link(partition, Place.current) == 0,
                Self.sum(partition.load(base + Place.time, as: Int64.self), lifetime) < watermark
            else { continue }
            removeRows(from: link(partition, Place.head))
            removeRows(from: link(partition, Place.pinned))
            for frame in 0..<states.count {
                states[frame].remove(Memory(address: link(partition, framePlace(frame) + Place.aggregates)))
            }
            directory.remove(partition, number: number)
        }
        for frame in 0..<states.count {
            for set in 0..<states[frame].distinctSets.count { removeOrphans(states[frame].distinctSets[set].table) }
        }
        sweeps.didSweep(directory, watermark: watermark)
    }

    private func removeRows(from first: UInt) {
        var address: UInt = first
        while address != 0 {
            let record: Memory = Memory(address: address)
            address = record.next
            rows.remove(record)
        }
    }

    /// The values of DISTINCT are keyed by their partition's keys, and then by themselves.
    private func removeOrphans(_ values: KeyTable) {
        let keys: Lane<Vector> = probe.columns.advanced(by: childCount)
        for number in 0..<values.used where values.isLive(values.record(number)) {
            for key in 0..<keyCount {
                values.readKey(values.record(number), key, into: keys[key], 0)
                keys[key].hasNulls = true
            }
            if directory.find(keys, 0) == nil { values.remove(values.record(number), number: number) }
        }
    }
}

extension PlannedRelation {
    /// How far apart the event times of rows with one value of a key can be; nil if there is no bound.
    func timeSpan(ofKey key: Scalar, time: Int) -> Int64? {
        // The other bound of a window. The other side's time in an outer join may be NULL for ever.
        if case .column(let column, _) = key, let lag = times[column], node.isWindowBound(column) {
            return lag.clampedSum(times[time] ?? 0)
        }
        return node.timeSpan(ofKey: key, time: time)
    }
}

extension PlanNode {
    private static let dayMicros: Int64 = 86_400_000_000
    private static let longestMicros: [CalendarUnit: Int64] = [
        .second: 1_000_000, .minute: 60_000_000, .hour: 3_600_000_000, .day: dayMicros, .week: 7 * dayMicros,
        .month: 31 * dayMicros, .quarter: 92 * dayMicros, .year: 366 * dayMicros,
    ]

    /// For keys that round or shift the time.
    fileprivate func timeSpan(ofKey key: Scalar, time: Int) -> Int64? {
        switch key {
        case .column(time, _): return 0
        case .column(let column, _):
            if case .filter(let child, _) = kind { return child.timeSpan(ofKey: key, time: time) }
            guard case .project(let child, let scalars) = kind, case .column(let below, _) = scalars[time] else {
                return nil
            }
            return child.timeSpan(ofKey: scalars[column], time: below)
        case .cast(let inner, .date, false) where inner.type.isTimestamp:
            return timeSpan(ofKey: inner, time: time)?.clampedSum(Self.dayMicros)
        case .call(let function, let arguments, _):
            guard let inner = arguments.first.flatMap({ timeSpan(ofKey: $0, time: time) }) else { return nil }
            switch (function, arguments.dropFirst().first) {
            case (.finite, _), (.infinite, _), (.add, .constant(.integer, _)?): return inner
            case (.floorMultiple, .constant(.integer(let size), _)?)
            where !arguments.dropFirst().contains(where: \.hasColumns):
                return inner.clampedSum(size)
            case (.dateTrunc(let unit), _): return Self.longestMicros[unit].map(inner.clampedSum)
            default: return nil
            }
        default: return nil
        }
    }
}
