/// The CPU time that reruns may use. It accrues from nothing, so apart from loans they are never ahead of their share
/// by more than the overdraft. Loans are repaid from half of what accrues, so that they do not stop the checks.
package struct RerunBudget: Sendable {
    package private(set) var nanosPerSecond: Int
    private var savedNanos: Int = 0
    private var owedNanos: Int = 0
    private var savedAt: UInt64

    package init(nanosPerSecond: Int, now: UInt64) { (self.nanosPerSecond, savedAt) = (nanosPerSecond, now) }

    package var nanosMax: Int { nanosPerSecond * CheckLimits.savedSecondsMax }

    private func accounts(at now: UInt64) -> (saved: Int, owed: Int) {
        let accrued = Double(now - min(savedAt, now)) / 1e9 * Double(nanosPerSecond)
        let repaid = min(Double(owedNanos), accrued / 2)
        return (Int(min(Double(savedNanos) + accrued - repaid, Double(nanosMax))), owedNanos - Int(repaid))
    }

    /// Negative after an overdraft.
    package func balance(at now: UInt64) -> Int { accounts(at: now).saved }

    /// What a rerun that was ordered may spend.
    package func spendable(at now: UInt64) -> Int { balance(at: now) + nanosPerSecond * CheckLimits.overdraftSeconds }

    /// Never with a rate of 0.
    func lends(at now: UInt64) -> Bool { accounts(at: now).owed < nanosPerSecond * CheckLimits.borrowedSecondsMax }

    package mutating func spend(_ nanos: Int, at now: UInt64) {
        let (saved, owed) = accounts(at: now)
        (savedNanos, owedNanos, savedAt) = (saved - nanos, owed, max(now, savedAt))
    }

    /// With a negative amount it returns what was not needed of a loan.
    mutating func borrow(_ nanos: Int, at now: UInt64) {
        spend(0, at: now)
        owedNanos = max(owedNanos + nanos, 0)
    }

    package mutating func setRate(nanosPerSecond: Int, at now: UInt64) {
        spend(0, at: now)
        self.nanosPerSecond = nanosPerSecond
    }
}
