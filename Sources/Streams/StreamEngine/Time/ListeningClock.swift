// A source is idle only if nothing arrived while Leibrix was listening. Silence is therefore measured on a clock that
// stands still during an interruption: an outage, a pause, or backpressure.
//
// Producers need a while to notice that an interruption is over. A grace period follows it, as long as the interruption
// and at most the idle timeout, in which nothing is idle.
internal import Base

struct ListeningClock {
    /// The wall time of the last reading.
    private var lastMicros: Int64 = .min
    /// The length of all interruptions.
    private var missedMicros: Int64 = 0
    /// The end of the grace period, on this clock.
    private var graceEnd: Int64 = .min

    /// Converts a wall time, and counts the time since the last reading as listened to.
    @inline(__always)
    mutating func read(_ wallMicros: Int64) -> Int64 {
        lastMicros = max(lastMicros, wallMicros)
        return wallMicros &- missedMicros
    }

    /// Leaves out the time since the last reading.
    mutating func interrupt(until wallMicros: Int64, graceMicrosMax: Int64) {
        guard lastMicros > .min, wallMicros > lastMicros else { return }
        let length: Int64 = wallMicros - lastMicros
        missedMicros += length
        let now: Int64 = read(wallMicros)
        graceEnd = min(max(graceEnd, now).clampedSum(length), now.clampedSum(graceMicrosMax))
    }

    /// Whether the last reading was within a grace period.
    var isInGracePeriod: Bool { lastMicros &- missedMicros < graceEnd }

    func save(_ writer: inout StateWriter) {
        for word in [lastMicros, missedMicros, graceEnd] { writer.add(word) }
    }

    mutating func load(_ reader: inout StateReader) throws(LeibrixError) {
        (lastMicros, missedMicros, graceEnd) = (try reader.word(), try reader.word(), try reader.word())
    }
}
