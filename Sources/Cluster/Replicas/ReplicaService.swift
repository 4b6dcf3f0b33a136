package import Base
package import ClusterStore
internal import Coordination
internal import Platform
package import Session

/// The kinds of link requests that this target sends.
package enum ReplicaRequest: String, Sendable {
    case lease, revoke, advice, recipes
}

/// One tenant's first database on a worker, as an anchor and as a replica.
package final class ReplicaService: ReplicaCoordinator {
    package enum Role: Sendable {
        /// The engines have opened the tenant's home.
        case home
        /// The tenant has no home yet, and all workers have its views.
        case peer
        /// The engines only answer for a home at another worker.
        case replica
    }

    private let local: LocalState
    private let homes: HomeKeeper
    /// nil in the role `replica`.
    private let grantor: LeaseGrantor?
    /// By anchor.
    private let holders = Lock<[String: LeaseHolder]>([:])

    package init(_ local: LocalState, _ homes: HomeKeeper, role: Role) {
        (self.local, self.homes) = (local, homes)
        grantor = role == .replica ? nil : LeaseGrantor(local, homes, isHome: role == .home)
    }

    package var hasOutdatedLeases: Bool { grantor?.hasOutdatedLeases ?? false }
    package func endOutdatedLeases() async { await grantor?.endOutdatedLeases() }
    package var version: UInt64 { local.version }

    package func permit(from anchor: String) async throws(LeibrixError) -> ReadPermit {
        if let holder = holders.withLock({ $0[anchor] }) { return try await holder.permit() }
        let workers = homes.view.map.workers
        guard workers[anchor] != nil else { throw ReplicaRefusal.notCurrent.error("it does not know \(anchor)") }
        let made = LeaseHolder(anchor: anchor, local, homes, followsHome: grantor == nil)
        let holder = holders.withLock { holders in
            holders = holders.filter { workers[$0.key] != nil }.merging([anchor: made]) { known, _ in known }
            return holders[anchor] ?? made
        }
        return try await holder.permit()
    }

    /// Answers a request of kind `lease`.
    package func grant(_ request: JSON) async throws(LeibrixError) -> JSON {
        guard let grantor, request["home"]?.bool == homes.serves(local.tenant) else {
            throw ReplicaRefusal.notCurrent.error("the tenant's home is moving")
        }
        return try await grantor.grant(request)
    }

    /// Ends the leases from all anchors: a new home also revokes those of its predecessor.
    package func revoke() { for holder in holders.withLock({ Array($0.values) }) { holder.revoke() } }
}
