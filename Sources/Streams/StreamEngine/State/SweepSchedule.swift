/// When an operator scans its keys for state that event time has made useless. A scan waits until the state has doubled,
/// so it costs a constant per key, and nothing while keys keep returning. It never changes a result, so it is not saved.
struct SweepSchedule {
    private static let growthMin: Int = 64
    private var dueCount: Int = growthMin
    private var lastWatermark: Int64 = .min

    @inline(__always)
    func isDue(count: Int, watermark: Int64) -> Bool { count >= dueCount && watermark > lastWatermark }

    /// A scan visits every record that `table` has ever used.
    mutating func didSweep(_ table: KeyTable, watermark: Int64) {
        dueCount = table.count + max(Self.growthMin, table.count, table.used / 4)
        lastWatermark = watermark
    }
}

extension KeyTable {
    /// The event time that is a key of a record; nil if it is NULL, or the record is free.
    func time(of number: Int, key: Int, using probe: Vector) -> Int64? {
        guard isLive(record(number)) else { return nil }
        readKey(record(number), key, into: probe, 0)
        return probe.nulls[0] == 0 ? probe.ints[0] : nil
    }
}
