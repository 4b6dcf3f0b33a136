internal import ClusterStore
internal import Platform

/// Keeps a process that has just started from being ready while tenants are still coming up. Once open it stays open,
/// and it opens after a while anyway: one tenant's trouble must not take the others out of a load balancer.
final class StartupGate: Sendable {
    private static let waitMaxNanos: UInt64 = 300_000_000_000

    private let deadlineNanos = Clock.system.monotonicNanos() + waitMaxNanos
    private let isOpen = Lock(false)

    /// What `pending` says, until it first says nothing.
    func reasons(_ pending: () -> [String]) -> [String] {
        guard !isOpen.withLock({ $0 }), Clock.system.monotonicNanos() < deadlineNanos else { return [] }
        let reasons = pending()
        if reasons.isEmpty { isOpen.withLock { $0 = true } }
        return reasons
    }

    /// One line unless the count is 0. It names no tenant, since /ready needs no login.
    static func reason(_ what: String, count: Int) -> [String] { count == 0 ? [] : ["\(what): \(count)"] }
}

extension ServerParts {
    /// For the gate of a server or worker.
    func pendingAtStartup(_ cluster: ClusterSettings) -> [String] {
        guard let homes = tenants.homes else {
            return StartupGate.reason("tenants starting", count: processes?.startup.count ?? 0)
        }
        return WorkerReadiness.pending(
            cluster.name ?? "", homes.view, startingTenants: processes?.worker?.startingCount ?? 0,
            wantsStandby: cluster.standby)
    }
}
