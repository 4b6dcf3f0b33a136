// What /ready says in a cluster. An orchestrator sends clients to a gateway that is ready, and restarts the next
// master or worker when this one is.
internal import Base
internal import Catalog
internal import ClusterAdministration
package import ClusterStore
internal import Coordination
package import EtcdClient
internal import Platform

/// Whether a master's own etcd member is part of a quorum. Asked on a thread of its own: a probe must not wait.
package final class MemberHealth: Sendable {
    private final class Answer: Sendable { let isGood = Lock(false) }

    private static let askMS = 1_000

    private let answer = Answer()
    private let ticker: Ticker

    package init(_ member: EtcdMemberConfiguration) {
        let client = EtcdClient([member.client], timeoutMS: 2 * Self.askMS, tls: member.tls?.context)
        ticker = Ticker(name: "etcd-health", milliseconds: Self.askMS) { [answer] in
            let isGood = (try? client.get(.key("health"))) != nil
            answer.isGood.withLock { $0 = isGood }
        }
    }

    package var reasons: [String] {
        answer.isGood.withLock { $0 } ? [] : ["this master's etcd member is not part of a quorum"]
    }
}

package final class GatewayReadiness: Sendable {
    private let gate = StartupGate()
    private let isDraining = Lock(false)

    package init() {}

    package func drain() { isDraining.withLock { $0 = true } }

    package func reasons(_ view: ClusterView) -> [String] {
        if isDraining.withLock({ $0 }) { return ["the gateway is shutting down"] }
        if view.workers.isEmpty { return ["no worker is known"] }
        return gate.reasons {
            let unserved = view.listedDatasets.count {
                view.datasets[$0]?.token ?? 0 > 0 && view.holders(of: $0).isEmpty
            }
            let closed = HomeStatus.all(in: view).count { ["opening", "away", "unconfirmed"].contains($0.state) }
            return StartupGate.reason("datasets that no worker serves yet", count: unserved)
                + StartupGate.reason("homes that no worker serves yet", count: closed)
        }
    }
}

enum WorkerReadiness {
    /// What a worker that has just started waits for.
    static func pending(_ name: String, _ view: ClusterView, startingTenants: Int) -> [String] {
        // Without its store a worker serves what it has.
        guard view.silentSinceMS == nil else { return StartupGate.reason("tenants starting", count: startingTenants) }
        guard view.map.workers[name] != nil else { return ["the worker has not joined the cluster yet"] }
        let opening = HomeStatus.all(in: view).count { $0.state == "opening" && $0.worker == name }
        return StartupGate.reason("tenants starting", count: startingTenants)
            + StartupGate.reason("homes opening", count: opening)
    }

    /// Waited for without a limit: copying a large home takes long, and the next worker's restart would interrupt it.
    static func missingStandbys(_ view: ClusterView) -> [String] {
        guard view.silentSinceMS == nil, view.workers.count(where: { !$0.isDraining }) > 1 else { return [] }
        let alone = HomeStatus.all(in: view).count { $0.state == "serving" && $0.standby == nil }
        return StartupGate.reason("homes without a standby", count: alone)
    }
}
