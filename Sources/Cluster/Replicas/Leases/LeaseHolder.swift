// The replica's side of the leases from one anchor: performs what `HeldLease` decides, and compares the two states.
// Only statements cause requests, so an idle replica holds no lease and delays nothing at the anchor.
internal import Base
internal import Catalog
internal import ClusterStore
internal import Coordination
internal import Platform
internal import Session
internal import TableEngine

final class LeaseHolder: Sendable {
    private struct Comparison {
        let anchorDigest: String
        let version: UInt64
        /// nil if nothing may be read.
        let permit: ReadPermit?
    }

    private struct State {
        var lease = HeldLease()
        var anchor: (digest: String, state: ReadState)?
        var comparison: Comparison?
        var isRenewing = false
        /// The anchor is not asked again before this time, after it gave no lease.
        var retryMS: Int64 = 0
    }

    private static let attemptsMax: Int = 3
    private static let retryPauseMS: Int64 = 500

    private let anchor: String
    private let local: LocalState
    private let homes: HomeKeeper
    private let followsHome: Bool
    private let state = Lock(State())
    private let thread = BlockingPool(name: "lease", threads: 1)

    /// `followsHome`: the anchor is the tenant's home, and the local engines have no definitions but its views.
    init(anchor: String, _ local: LocalState, _ homes: HomeKeeper, followsHome: Bool) {
        (self.anchor, self.local, self.homes, self.followsHome) = (anchor, local, homes, followsHome)
    }

    func revoke() { state.withLock { $0.lease.revoke() } }

    func permit() async throws(LeibrixError) -> ReadPermit {
        var comparison = current()
        if comparison == nil {
            try await thread.run { [self] in if current() == nil { refresh() } }
            comparison = current()
        }
        guard let permit = comparison?.permit else {
            throw ReplicaRefusal.notCurrent.error("it has no lease from \(anchor), or other users or views")
        }
        renewIfDue()
        return permit
    }

    /// nil without a lease, and after a change at this worker.
    private func current() -> Comparison? {
        let (version, now) = (local.version, steadyMS())
        return state.withLock { state in
            let comparison = state.comparison
            return comparison?.version == version && comparison?.anchorDigest == state.lease.state(nowMS: now)
                ? comparison : nil
        }
    }

    private func renewIfDue() {
        let now = steadyMS()
        guard state.withLock({ $0.lease.needsRenewal(nowMS: now) && !exchange(&$0.isRenewing, with: true) }) else {
            return
        }
        thread.start { [self] in
            refresh()
            state.withLock { $0.isRenewing = false }
        }
    }

    /// Blocks.
    private func refresh() {
        for _ in 0..<Self.attemptsMax {
            let now = steadyMS()
            guard state.withLock({ $0.lease.needsRenewal(nowMS: now) && $0.retryMS <= now }) else { break }
            if !requestLease() { state.withLock { $0.retryMS = steadyMS() + Self.retryPauseMS } }
        }
        guard let (digest, wanted) = state.withLock({ $0.anchor }) else { return }
        if followsHome, !wanted.shared.hasDefinitions(of: local.tables.catalog) {
            do throws(LeibrixError) { try local.tables.replaceViews(with: wanted.shared.catalog) } catch {
                Log.warning("replica.views", .text("tenant", local.tenant), .text("error", error.description))
            }
        }
        let own = local.read()
        let permit = own.state.permit(for: wanted, version: own.version)
        state.withLock { $0.comparison = Comparison(anchorDigest: digest, version: own.version, permit: permit) }
    }

    /// False if the anchor gave none. Blocks.
    private func requestLease() -> Bool {
        let view = homes.view
        guard let worker = view.map.workers[anchor], view.home(of: local.tenant) == (followsHome ? anchor : nil) else {
            return false
        }
        let (request, known) = state.withLock { ($0.lease.request(nowMS: steadyMS()), $0.anchor) }
        let message: JSON = [
            "kind": .string(ReplicaRequest.lease.rawValue), "tenant": .string(local.tenant),
            "holder": .string(homes.member.name), "home": .bool(followsHome), "digest": .optional(known?.digest),
            "catalog_digest": .optional(known?.state.shared.digest),
        ]
        guard let reply = homes.ask([worker], message, withinMS: Int(GrantedLeases.durationMS))[anchor],
            let digest = reply["digest"]?.string,
            let granted = digest == known?.digest
                ? known?.state : ReadState(json: reply["state"] ?? .null, known: known?.state.shared)
        else { return false }
        state.withLock { state in
            state.anchor = (digest, granted)
            _ = state.lease.granted(digest, on: request)
        }
        return true
    }
}
