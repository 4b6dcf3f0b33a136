internal import ClusterStore
internal import Platform
package import ServerConfiguration
internal import ServerResources

/// Keeps a process that has just started from being ready while tenants are still coming up. Once open it stays open,
/// and it opens after a while anyway: one tenant's trouble must not take the others out of a load balancer.
package final class StartupGate: Sendable {
    private static let waitMaxNanos: UInt64 = 300_000_000_000

    private let deadlineNanos = Clock.system.monotonicNanos() + waitMaxNanos
    private let isOpen = Lock(false)

    /// What `pending` and `essential` say, until they first say nothing. The deadline does not apply to `essential`.
    package func reasons(_ pending: () -> [String], essential: () -> [String] = { [] }) -> [String] {
        guard !isOpen.withLock({ $0 }) else { return [] }
        let reasons = (Clock.system.monotonicNanos() < deadlineNanos ? pending() : []) + essential()
        if reasons.isEmpty { isOpen.withLock { $0 = true } }
        return reasons
    }

    /// One line unless the count is 0. It names no tenant, since /ready needs no login.
    package static func reason(_ what: String, count: Int) -> [String] { count == 0 ? [] : ["\(what): \(count)"] }
}

extension ServerParts {
    /// For the gate of a server or worker.
    package func pending(at gate: StartupGate, _ cluster: ClusterSettings) -> [String] {
        guard let view = tenants.homes?.view else {
            return gate.reasons { StartupGate.reason("tenants starting", count: processes?.startup.count ?? 0) }
        }
        return gate.reasons {
            WorkerReadiness.pending(cluster.name ?? "", view, startingTenants: processes?.worker?.startingCount ?? 0)
        } essential: {
            cluster.standby ? WorkerReadiness.missingStandbys(view) : []
        }
    }
}
