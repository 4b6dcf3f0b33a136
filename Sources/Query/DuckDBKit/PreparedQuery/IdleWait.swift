internal import Platform

/// How a statement's thread waits while other threads hold all its tasks. DuckDB would spin, which takes a core, and a
/// tenant's CPU quota, from the threads that it waits for. No event tells of a new task.
enum IdleWait {
    /// A sleep takes at least 50 µs, which short statements would feel.
    private static let yieldingMicros: Int = 1_000
    /// A sleep is this fraction of the wait so far, which bounds what it adds to the statement.
    private static let sleepDivisor: Int = 32
    private static let sleepMicrosMax: Int = 4_000

    static func pause(idleMicros: Int) {
        guard idleMicros >= yieldingMicros else { return Cores.yield() }
        Pause.microseconds(min(idleMicros / sleepDivisor, sleepMicrosMax))
    }
}
