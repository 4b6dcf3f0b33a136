/// When to return freed memory to the system. The allocators keep what statements and builds have freed, which spares
/// the next ones their page faults, so that is done only once the process has been idle for a period.
package struct IdleTrim: Sendable {
    package static let periodMS: Int = 10_000
    /// Of CPU time. A period with less is idle, and less since the last trim has freed too little to look for.
    private static let workNanos: Int = 300_000_000

    private var lastPeriodNanos: Int = 0
    private var lastTrimNanos: Int = 0

    package init() {}

    /// Once a period, with the process's CPU time so far.
    package mutating func isDue(cpuNanos: Int) -> Bool {
        let isIdle = cpuNanos - exchange(&lastPeriodNanos, with: cpuNanos) < Self.workNanos
        guard isIdle, cpuNanos - lastTrimNanos >= Self.workNanos else { return false }
        lastTrimNanos = cpuNanos
        return true
    }
}
