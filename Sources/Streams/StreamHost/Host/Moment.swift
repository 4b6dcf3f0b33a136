internal import Platform
internal import Synchronization

/// Where in the log the engine is, and what time it is there. The engine's clock: so that a replay of the log gives the same rows.
final class Moment: Sendable {
    private let positionNow = Atomic<Int64>(0)
    private let microsNow = Atomic<Int64>(0)
    /// While the wall clock is behind: the monotonic clock's microseconds at the last record. Otherwise -1.
    private let steadyMicros = Atomic<Int64>(-1)

    var position: Int64 { positionNow.load(ordering: .relaxed) }
    var micros: Int64 { microsNow.load(ordering: .relaxed) }

    func enter(_ position: Int64, micros: Int64) {
        positionNow.store(position, ordering: .relaxed)
        microsNow.store(micros, ordering: .relaxed)
    }

    /// The time of the next record, under the log's order. It never goes back, and does not stand still after the wall clock did: it goes on at nine
    /// tenths of the monotonic clock's pace until the wall clock has caught up.
    func next(by clock: Clock) -> Int64 {
        let wall = clock.wallMicros()
        guard wall < micros else {
            steadyMicros.store(-1, ordering: .relaxed)
            return wall
        }
        let now = Int64(clock.monotonicNanos() / 1_000)
        let last = steadyMicros.exchange(now, ordering: .relaxed)
        return micros + (last < 0 ? 0 : max(now * 9 / 10 - last * 9 / 10, 0))
    }

    var clock: Clock {
        Clock(monotonicNanos: { [self] in UInt64(max(micros, 0)) &* 1_000 }, wallMicros: { [self] in micros })
    }
}
