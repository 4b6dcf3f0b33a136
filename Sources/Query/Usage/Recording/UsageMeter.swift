package import Base
internal import Catalog
internal import Platform
internal import Synchronization

/// Everything that a statement of one session and kind is charged to. Any thread may use it.
package final class UsageMeter: Sendable {
    struct Quota: Sendable {
        let role: String
        let limits: RoleLimits
        let budget: CPUBudget
    }

    struct Target: Sendable {
        let nanos: UInt64
        let queries: Counter
        let misses: Counter
    }

    /// Equal for the sessions that take their turns for threads together.
    package let turnKey: Int
    package let isOfAdministrator: Bool
    package let hasQuota: Bool
    private let counters: UsageCounters
    private let quotas: [Quota]
    /// These two are for queries alone.
    private let targets: [Target]
    private let latency: Histogram?

    init(
        _ counters: UsageCounters, turnKey: Int, isOfAdministrator: Bool, quotas: [Quota], targets: [Target],
        latency: Histogram?
    ) {
        (self.counters, self.turnKey, self.isOfAdministrator) = (counters, turnKey, isOfAdministrator)
        (self.quotas, hasQuota, self.targets, self.latency) = (quotas, !quotas.isEmpty, targets, latency)
    }

    package func add(cpuNanos nanos: Int) {
        counters.cpuNanos.wrappingAdd(nanos, ordering: .relaxed)
        if hasQuota { for quota in quotas { quota.budget.add(nanos: nanos) } }
    }

    package func add(queuedNanos nanos: UInt64) { counters.queuedNanos.wrappingAdd(Int(nanos), ordering: .relaxed) }
    package func add(scannedRows rows: Int) { counters.scannedRows.wrappingAdd(rows, ordering: .relaxed) }

    func add(failure: LeibrixError) {
        counters.failures[FailureClass(failure).rawValue].wrappingAdd(1, ordering: .relaxed)
    }

    func addStatement(nanos: UInt64) {
        counters.latencies[LatencyBuckets.index(nanos: nanos)].wrappingAdd(1, ordering: .relaxed)
        counters.elapsedNanos.wrappingAdd(Int(nanos), ordering: .relaxed)
        latency?.record(nanos: nanos)
        for target in targets {
            target.queries.add()
            if nanos > target.nanos { target.misses.add() }
        }
    }

    /// The error for a statement whose role has used up its cpu_quota.
    package var exhaustedQuota: LeibrixError? {
        guard hasQuota else { return nil }
        let now: Int64 = Clock.system.wallMicros()
        var exhausted: Quota?
        // Each is asked, since that begins its new period.
        for quota in quotas where quota.budget.used(atMicros: now) / 1_000_000 >= quota.limits.cpuQuotaMS ?? .max {
            exhausted = quota
        }
        guard let exhausted else { return nil }
        let period: RoleLimits.Period = exhausted.limits.cpuQuotaPeriod
        let quota = CalendarDuration(milliseconds: exhausted.limits.cpuQuotaMS ?? 0)
        let wait = CalendarDuration(milliseconds: ((period.end(after: now) - now) / 60_000_000 + 1) * 60_000)
        return LeibrixError(
            .limitExceeded, "role \"\(exhausted.role)\" has used its cpu_quota of \(quota) for this \(period.rawValue)",
            hint: "It is renewed in \(wait). An administrator can raise it with ALTER ROLE.")
    }
}
