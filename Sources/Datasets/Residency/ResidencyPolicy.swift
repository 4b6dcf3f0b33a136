/// Which periods of a dataset stay in memory when not all fit. Pure: it reads no clock and does no I/O.
package struct ResidencyPolicy: Sendable {
    /// The epochs of one time range. They are kept or evicted together.
    package struct Period: Sendable {
        package let start: Int64
        package var rows: Int64
        package var bytes: Int64
        /// Resident, or new: it need not overcome the hysteresis.
        package var isIncumbent: Bool

        package init(start: Int64, rows: Int64, bytes: Int64, isIncumbent: Bool) {
            (self.start, self.rows, self.bytes, self.isIncumbent) = (start, rows, bytes, isIncumbent)
        }
    }

    /// What a read leaves of all heat: half after 256 reads that hit, and after 4 while every read misses, since old
    /// heat then predicts nothing. Counting reads, not time, lets the hot set survive a quiet night.
    private static let decay: (hitting: Double, missing: Double) = (0.9973, 0.84)
    /// What a period must exceed to replace a resident one. The margin is more than the one read that an export or a
    /// loop adds to every period, so neither evicts anything.
    private static let hysteresis: (factor: Double, reads: Double) = (1.25, 1.25)

    private var heat: [Int64: Double] = [:]
    /// Over about the last eight reads.
    private var missRate: Double = 0

    package init() {}

    /// One query needed the rows of these periods, and the share `missed` of them was not resident.
    package mutating func noteRead(of starts: some Sequence<Int64>, missed: Double = 0) {
        missRate += (missed - missRate) / 8
        // Cubed, so that a steady share of misses hardly counts.
        let decay = Self.decay.hitting - (Self.decay.hitting - Self.decay.missing) * missRate * missRate * missRate
        for index in heat.values.indices { heat.values[index] *= decay }
        for start in starts { heat[start, default: 0] += 1 }
    }

    /// Forgets periods that are gone. A period after the newest known one inherits its heat: who read today will read
    /// tomorrow.
    package mutating func follow(_ starts: [Int64]) {
        let newest = heat.max { $0.key < $1.key } ?? (key: .max, value: 0)
        heat = Dictionary(uniqueKeysWithValues: starts.map { ($0, heat[$0] ?? ($0 > newest.key ? newest.value : 0)) })
    }

    /// Saved scan × heat ÷ bytes, scaled so that one recent read of an average period scores 1.
    package func scores(of periods: [Period]) -> [Double] {
        let rowBytes = Double(periods.reduce(0) { $0 + $1.bytes }) / Double(periods.reduce(1) { $0 + $1.rows })
        return periods.map { Double($0.rows) * heat[$0.start, default: 0] / Double(max($0.bytes, 1)) * rowBytes }
    }

    /// The starts of the periods to hold: the best scores that fit, and the newest among equals.
    package func choose(from periods: [Period], bytesMax: Int64) -> Set<Int64> {
        let ranks = zip(periods, scores(of: periods)).map { period, score in
            (period.isIncumbent ? score * Self.hysteresis.factor + Self.hysteresis.reads : score, period.start)
        }
        var (chosen, left) = (Set<Int64>(), bytesMax)
        for index in periods.indices.sorted(by: { ranks[$0] > ranks[$1] }) where periods[index].bytes <= left {
            chosen.insert(periods[index].start)
            left -= periods[index].bytes
        }
        return chosen
    }
}
