// The anchor's side of read leases: performs what `GrantedLeases` decides. Grants and revocations run on one thread, so
// a confirmed revocation is never taken for that of a later grant.
internal import Base
internal import ClusterStore
internal import Coordination
internal import Platform

final class LeaseGrantor: Sendable {
    private static let attemptsMax: Int = 3

    private let local: LocalState
    private let homes: HomeKeeper
    private let leases: Lock<GrantedLeases>
    private let thread = BlockingPool(name: "lease-grants", threads: 1)

    /// `isHome`: the engines open a home that another process may have served a moment ago.
    init(_ local: LocalState, _ homes: HomeKeeper, isHome: Bool) {
        (self.local, self.homes) = (local, homes)
        let view = homes.view
        let holders = Set((isHome ? local.datasetKeys : []).flatMap(view.assigned)).filter {
            $0 != homes.member.name && view.map.workers[$0]?.isDraining == false
        }
        leases = Lock(GrantedLeases(unknownHolders: Array(holders), nowMS: steadyMS()))
    }

    var hasOutdatedLeases: Bool {
        let now = steadyMS()
        guard !leases.withLock({ $0.isEmpty(nowMS: now) }) else { return false }
        guard let digest = local.knownDigest else { return true }
        return leases.withLock { !$0.outdated(by: digest, nowMS: now).isEmpty }
    }

    func endOutdatedLeases() async { try? await thread.run { [self] in endLeases(otherThan: local.read().digest) } }

    /// The reply leaves out what the request says that its sender knows.
    func grant(_ request: JSON) async throws(LeibrixError) -> JSON {
        try await thread.run { [self] () throws(LeibrixError) -> JSON in
            let holder = request["holder"]?.string ?? ""
            for _ in 0..<Self.attemptsMax {
                let reading = local.read()
                endLeases(otherThan: reading.digest)
                // In this order: a statement that changes the state either sees the lease, or is seen here.
                guard leases.withLock({ $0.grant(reading.digest, to: holder, nowMS: steadyMS()) }),
                    local.version == reading.version
                else { continue }
                let lacksCatalog = request["catalog_digest"]?.string != reading.state.shared.digest
                let isKnown = request["digest"]?.string == reading.digest
                return [
                    "digest": .string(reading.digest),
                    "state": isKnown ? .null : reading.state.json(withCatalog: lacksCatalog),
                ]
            }
            throw ReplicaRefusal.notCurrent.error("the anchor keeps changing")
        }
    }

    /// Blocks, for a lease's duration at most.
    private func endLeases(otherThan digest: String) {
        let outdated = leases.withLock { $0.outdated(by: digest, nowMS: steadyMS()) }
        guard let lastMS = outdated.values.max() else { return }
        let workers = homes.view.map.workers
        let request: JSON = ["kind": .string(ReplicaRequest.revoke.rawValue), "tenant": .string(local.tenant)]
        let confirmed = homes.ask(outdated.keys.compactMap { workers[$0] }, request, withinMS: Int(lastMS - steadyMS()))
        leases.withLock { for holder in confirmed.keys { $0.revoked(from: holder) } }
        for (holder, untilMS) in outdated where confirmed[holder] == nil {
            Log.info("replica.unreachable", .text("tenant", local.tenant), .text("worker", holder))
            while case let leftMS = untilMS - steadyMS(), leftMS > 0 { Pause.milliseconds(Int(leftMS)) }
        }
    }
}
