/// When to return freed memory to the system. The allocators keep what statements and builds have freed, which spares
/// the next ones their page faults, so that is done only once the process has been idle for a period.
package struct IdleTrim: Sendable {
    package static let periodMS: Int = 10_000
    /// Of CPU time. A period with less is idle, and less since the last trim has freed too little to look for.
    private static let workNanos: Int = 300_000_000

    /// The same for a process that has come to rest. Its start alone leaves as much garbage as a small tenant's data.
    private static let restingNanos: Int = 5_000_000
    private static let workBeforeRestNanos: Int = 30_000_000

    private var lastPeriodNanos: Int = 0
    private var lastTrimNanos: Int = 0

    package init() {}

    /// Whether a period at rest would trim.
    package var isPending: Bool { lastPeriodNanos - lastTrimNanos >= Self.workBeforeRestNanos }

    /// Once a period, with the process's CPU time so far.
    package mutating func isDue(cpuNanos: Int) -> Bool {
        let periodNanos: Int = cpuNanos - exchange(&lastPeriodNanos, with: cpuNanos)
        let workNanos: Int = periodNanos < Self.restingNanos ? Self.workBeforeRestNanos : Self.workNanos
        guard periodNanos < Self.workNanos, cpuNanos - lastTrimNanos >= workNanos else { return false }
        lastTrimNanos = cpuNanos
        return true
    }
}
