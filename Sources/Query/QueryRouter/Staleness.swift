internal import Platform

/// How old an answer one statement accepts: its session's `max_staleness`, and nothing from before that session's last
/// write. Times are nanoseconds of the monotonic clock.
package struct Staleness: Sendable {
    package let limitNanos: UInt64
    /// Before the statement took its snapshot, so whatever it reads as current was current then.
    package let askedAt: UInt64
    /// What was last known to be current before this is too old.
    package let oldest: UInt64

    package init(limitMS: Int, wroteAt: UInt64, now: UInt64 = Staleness.now) {
        (limitNanos, askedAt) = (UInt64(limitMS) * 1_000_000, now)
        oldest = max(now - min(now, limitNanos), wroteAt + 1)
    }

    package static var now: UInt64 { Clock.system.monotonicNanos() }

    package func age(since currentAt: UInt64) -> UInt64 { askedAt - min(askedAt, currentAt) }

    /// Whether a result is in the last quarter of its life. One that came from old stored rows may be so from the
    /// start, and is not computed again at once.
    func wantsRefresh(of result: CachedResult) -> Bool {
        age(since: result.currentAt) >= limitNanos / 4 * 3 && age(since: result.madeAt) >= limitNanos / 4
    }
}
