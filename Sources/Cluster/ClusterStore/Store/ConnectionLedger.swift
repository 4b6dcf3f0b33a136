// Tenants' connections, counted over all gateways. Each gateway keeps its count for a tenant under its own lease. It
// writes that count and reads the others' in one transaction, so two logins cannot both get the last place.
internal import Base
internal import Catalog
internal import ControlStore
public import EtcdClient
internal import Platform

public final class ConnectionLedger: Sendable {
    private struct State {
        var counts: [String: Int] = [:]
        /// What the store has of them.
        var published: [String: Int] = [:]
        var lease: Int64?
        /// Logins do not wait for a store that failed the last renewal.
        var isUnavailable = false
    }

    /// How long the connections of a gateway that was killed still count.
    private static let leaseSeconds = 10

    private let client: EtcdClient
    private let keys: ClusterKeys
    private let view: @Sendable () -> ClusterView
    private let state = Lock(State())
    /// One thread, so that counts are written in order.
    private let pool = BlockingPool(name: "connections", threads: 1)
    private let ticker = Lock<Ticker?>(nil)

    public init(_ client: EtcdClient, keys: ClusterKeys, view: @escaping @Sendable () -> ClusterView) {
        (self.client, self.keys, self.view) = (client, keys, view)
        let made = Ticker(name: "connections", milliseconds: 1_000) { [weak self] in
            if let self, pool.queued == 0 { pool.start { self.renew() } }
        }
        ticker.withLock { $0 = made }
    }

    /// Counts a connection unless that exceeds the tenant's limit. Without the store, this gateway counts alone.
    public func acquire(_ tenant: String) async -> Bool {
        guard let limit = limit(of: tenant) else {
            add(1, to: tenant)
            return true
        }
        let isAdmitted = try? await pool.run { [self] () throws(LeibrixError) in
            if add(1, to: tenant) <= limit, publish(tenant) <= limit { return true }
            add(-1, to: tenant)
            publishChanges()
            return false
        }
        return isAdmitted ?? false
    }

    public func release(_ tenant: String) {
        add(-1, to: tenant)
        if limit(of: tenant) != nil { pool.start { self.publishChanges() } }
    }

    private func limit(of tenant: String) -> Int64? { view().tenants[tenant]?.connections }

    @discardableResult
    private func add(_ change: Int, to tenant: String) -> Int {
        state.withLock { state in
            state.counts[tenant, default: 0] += change
            return state.counts[tenant, default: 0]
        }
    }

    /// Returns the tenant's connections at all gateways.
    private func publish(_ tenant: String) -> Int {
        let (count, known) = state.withLock { ($0.counts[tenant, default: 0], $0.lease) }
        guard !state.withLock({ $0.isUnavailable }) else { return count }
        guard let lease = known ?? (try? client.grantLease(seconds: Self.leaseSeconds)) else { return count }
        let prefix = keys.connections + ControlKey.part(tenant) + "/"
        let outcome = try? client.transact([
            .put(prefix + String(lease), String(count), lease: lease), .get(.prefix(prefix)),
        ])
        state.withLock { ($0.lease, $0.published[tenant]) = (lease, outcome == nil ? nil : count) }
        return outcome?.found.joined().reduce(0) { $0 + (Int($1.value) ?? 0) } ?? count
    }

    private func publishChanges() {
        let changed = state.withLock { state in state.counts.filter { state.published[$0] != $1 }.keys }
        for tenant in changed where limit(of: tenant) != nil { _ = publish(tenant) }
    }

    private func renew() {
        guard let lease = state.withLock({ $0.lease }) else { return publishChanges() }
        do throws(EtcdError) { try client.keepLease(lease) } catch {
            state.withLock { $0.isUnavailable = error.kind != .leaseGone }
            guard error.kind == .leaseGone else { return }
            state.withLock { ($0.lease, $0.published) = (nil, [:]) }
        }
        state.withLock { $0.isUnavailable = false }
        publishChanges()
    }
}
