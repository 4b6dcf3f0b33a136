/// The limits of background work. docs/operate/sizing.md states those that users meet.
package enum SchedulingLimits {
    /// While statements run, a tenant's background work gets this percentage of its CPU at most.
    package static let busyCPUPercent: Int = 25
    /// For a tenant that has no database open in this process.
    static let defaultNanosPerSecond: Int = busyCPUPercent * 10_000_000
    static let defaultMemoryBytes: Int = 1 << 30
    /// A balance is at most what accrues in this time, and a debt likewise.
    static let savedSecondsMax: Int = 5
    static let owedSecondsMax: Int = 10

    /// The last thread is for urgent jobs, and builds leave one more to the short jobs.
    static let threads: Int = 4
    static let buildsMax: Int = 2
    /// How long a job waits for a moment without statements.
    static let idleWaitNanos: UInt64 = 500_000_000
    /// Once statements have run for so long without such a moment, no job waits for one.
    static let saturatedNanos: UInt64 = 5_000_000_000
    /// After this time a job goes before those of higher priority, and no longer waits for memory.
    static let overdueNanos: UInt64 = 10_000_000_000

    /// The timer's period while there are jobs, and while the process is active without any.
    static let tickMS: Int = 10
    static let tidyMS: Int = 1_000
    /// Its period while it is another process's turn. The server decides that as often, and most tenants are waiting.
    static let turnMS: Int = 100
    static let stopWaitMS: Int = 2_000
}
