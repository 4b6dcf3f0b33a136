/// Shares the threads of one database among roles. Those that have lately kept them busy give way while another role
/// runs short statements, and the last thread is kept for a role that has none.
package struct RoleTurns: Sendable {
    private struct Use: Sendable {
        var running: Int = 0
        var isProtected: Bool = false
        var settledNanos: UInt64 = 0
        /// What is left of `freeNanos` since it last had no thread.
        var freeNanos: UInt64 = 0
        var sample = UsageSample()

        mutating func settle(at now: UInt64) {
            let used: UInt64 = UInt64(running) * (max(now, settledNanos) - settledNanos)
            sample.cpuSeconds += Double(used - min(used, freeNanos)) / 1e9
            (freeNanos, settledNanos) = (freeNanos - min(used, freeNanos), now)
        }
    }

    /// A role that sends one short statement after the other is never heavy.
    private static var freeNanos: UInt64 { 50_000_000 }
    private static var sampleNanos: UInt64 { 100_000_000 }
    private static var idleNanosMax: UInt64 { 60_000_000_000 }

    private var uses: [Int: Use] = [:]
    private var recentUse = RecentUse<Int>()
    private var sampledNanos: UInt64 = 0
    private var givingWay: Set<Int> = []
    /// Of the roles that have been active in the last minute.
    private var protectedCount: Int = 0

    package init() {}

    package func givesWay(_ role: Int) -> Bool { !givingWay.isEmpty && givingWay.contains(role) }

    /// Whether the role may have one of `threads`, of which `busy` are taken.
    package func mayBegin(_ role: Int, busy: Int, of threads: Int) -> Bool {
        guard protectedCount > 1, busy > 0, let use = uses[role], use.isProtected else { return busy < threads }
        if givesWay(role) { return use.running < max(threads / 2, 1) && busy < threads - 1 }
        return busy < (use.running == 0 ? threads : threads - 1)
    }

    /// A role wants a thread. Nobody gives way to one that is not `isProtected`, and it may take any thread.
    package mutating func arrive(_ role: Int, isProtected: Bool, atNanos now: UInt64) {
        var use: Use = uses[role] ?? Use()
        use.settle(at: now)
        use.isProtected = isProtected
        if isProtected { use.sample.statementSeconds = 1 }
        let isNew: Bool = uses.updateValue(use, forKey: role) == nil
        if isNew || now >= sampledNanos + Self.sampleNanos { advance(to: now) }
    }

    package mutating func begin(_ role: Int, atNanos now: UInt64) {
        var use: Use = uses[role] ?? Use()
        use.settle(at: now)
        if use.running == 0 { use.freeNanos = Self.freeNanos }
        use.running += 1
        uses[role] = use
    }

    package mutating func end(_ role: Int, atNanos now: UInt64) {
        uses[role]?.settle(at: now)
        uses[role]?.running -= 1
    }

    private mutating func advance(to now: UInt64) {
        uses = uses.filter { $0.value.running > 0 || now < $0.value.settledNanos + Self.idleNanosMax }
        protectedCount = uses.values.count(where: \.isProtected)
        var samples: [Int: UsageSample] = [:]
        for (role, var use) in uses {
            if use.running > 0 { use.settle(at: now) }
            samples[role] = exchange(&use.sample, with: UsageSample())
            uses[role] = use
        }
        givingWay = recentUse.advance(seconds: Double(max(now, sampledNanos) - sampledNanos) / 1e9, samples)
        sampledNanos = now
    }
}
