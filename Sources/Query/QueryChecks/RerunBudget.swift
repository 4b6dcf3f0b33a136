/// The CPU time that reruns may use. It accrues from nothing, so at no moment have they had more than their share,
/// apart from the few milliseconds that stopping one takes.
package struct RerunBudget: Sendable {
    package private(set) var nanosPerSecond: Int
    private var savedNanos: Int = 0
    private var savedAt: UInt64

    package init(nanosPerSecond: Int, now: UInt64) { (self.nanosPerSecond, savedAt) = (nanosPerSecond, now) }

    package var nanosMax: Int { nanosPerSecond * CheckLimits.savedSecondsMax }

    /// Negative after an overdraft.
    package func balance(at now: UInt64) -> Int {
        let seconds = Double(now - min(savedAt, now)) / 1e9
        return Int(min(Double(savedNanos) + seconds * Double(nanosPerSecond), Double(nanosMax)))
    }

    package mutating func spend(_ nanos: Int, at now: UInt64) {
        (savedNanos, savedAt) = (balance(at: now) - nanos, max(now, savedAt))
    }

    package mutating func setRate(nanosPerSecond: Int, at now: UInt64) {
        spend(0, at: now)
        self.nanosPerSecond = nanosPerSecond
    }
}
