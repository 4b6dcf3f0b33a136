// Keeps a tenant's answers from going back in time. Workers load on their own, so a copy may be older than the
// cluster's READY set, which clients may have read elsewhere. Such a copy answers nothing until it has caught up.
//
// Replicas answer for a home only from its own snapshots, so it is held only to what was READY when it became the home.
internal import Base
internal import Catalog
internal import ClusterStore
internal import DatasetEngine
internal import DuckDBKit
internal import Platform

final class ReplicaFreshness: Sendable {
    private struct State {
        /// The versions of READY sets and of published relations at which no copy was stale.
        var currentAt: (sets: Int, relations: UInt64)?
        /// At a home: the marks of the copies that were stale when it became one.
        var staleAtTakeover: [String: String?]?
        /// By dataset, the READY token that was known before a refresh found the copy equal to its source.
        var confirmed: [String: Int64] = [:]
        var refreshes: [String: Refresh] = [:]
    }

    private final class Refresh: Sendable {
        let failure = Lock<LeibrixError?>(nil)
    }

    private static let pollMS = 10
    private static let waitNanos: UInt64 = 30_000_000_000

    private let tenant: String
    private let member: any ClusterMember
    private let engine: DatasetEngine
    private let relations: RelationCatalog
    private let state = Lock(State())

    init(_ tenant: String, _ member: any ClusterMember, _ engine: DatasetEngine, _ relations: RelationCatalog) {
        (self.tenant, self.member, self.engine, self.relations) = (tenant, member, engine, relations)
    }

    func becameHome() {
        let stale = staleCopies()
        state.withLock { $0.staleAtTakeover = stale }
    }

    var staleDatasets: [String] {
        let versions = (sets: member.setsVersion, relations: relations.version)
        if let known = state.withLock({ $0.currentAt }), known == versions { return [] }
        let stale = staleCopies()
        if stale.isEmpty { state.withLock { $0.currentAt = versions } }
        return stale.keys.compactMap { engine.record(TenantName(tenant, $0))?.spec.name }
    }

    /// Their marks, by the names in their keys.
    private func staleCopies() -> [String: String?] {
        let known = state.withLock { $0 }
        var stale: [String: String?] = [:]
        for (dataset, mark) in engine.published where dataset.tenant == tenant {
            let ready = member.assignment(of: dataset)
            guard ready.mark != mark, ready.token > known.confirmed[dataset.name] ?? 0,
                engine.record(dataset)?.spec.isNamed == true
            else { continue }
            if known.staleAtTakeover.map({ $0[dataset.name] == .some(mark) }) ?? true {
                stale[dataset.name] = .some(mark)
            }
        }
        return stale
    }

    var arrivingDatasets: [String] {
        engine.datasets(tenant: tenant).map(\.spec).filter { isArriving($0.key.name) }.map(\.name)
    }

    private func isArriving(_ name: String) -> Bool {
        let key = TenantName(tenant, name)
        let assignment: DatasetAssignment = member.assignment(of: key)
        guard assignment.isHeld, assignment.token > 0, case .notReady = engine.readiness(tenant: tenant, name: name)
        else { return false }
        // A load that another worker has overtaken is tried again.
        return engine.isRefreshing(key) || engine.failure(of: key).map { $0.code == .serializationFailure } ?? true
    }

    /// Any newer copy will do: the leader accepts none that is older than what was READY. A load of this worker's own
    /// is awaited for as long as `check` allows. Shards may be out of reach for good, so that wait has a limit.
    func catchUp(_ dataset: String, check: () throws(LeibrixError) -> Void) async throws(LeibrixError) {
        guard let name = engine.key(named: dataset, tenant: tenant)?.name else { return }
        let mark: String?? = staleCopies()[name]
        let isSharded: Bool = engine.record(TenantName(tenant, name))?.spec.isSharded == true
        let deadline: UInt64 = isSharded ? Clock.system.monotonicNanos() + Self.waitNanos : .max
        while mark == nil ? isArriving(name) : staleCopies()[name] == mark {
            let refresh = refresh(name)
            try? await Task.sleep(for: .milliseconds(Self.pollMS))
            try check()
            let failure = refresh?.failure.withLock { $0 }
            guard failure != nil || Clock.system.monotonicNanos() > deadline else { continue }
            throw LeibrixError(
                .notReady,
                "worker \(member.name) has \(mark == nil ? "no" : "only an outdated") copy of dataset \"\(dataset)\"",
                detail: failure?.message ?? "It is still loading the newest.",
                hint: "Try again; leibrix status shows which workers have the newest.")
        }
    }

    /// The one that runs, or a new one. Shards catch up on their own.
    private func refresh(_ name: String) -> Refresh? {
        let dataset = TenantName(tenant, name)
        guard engine.record(dataset)?.spec.isSharded == false else { return nil }
        let made = Refresh()
        let running = state.withLock { state in
            state.refreshes[name] = state.refreshes[name] ?? made
            return state.refreshes[name]
        }
        guard running === made else { return running }
        Task {
            defer { state.withLock { $0.refreshes[name] = nil } }
            try? await engine.waitForRefresh(tenant: tenant, name: name)
            guard staleCopies()[name] != nil || isArriving(name) else { return }
            let token = member.assignment(of: dataset).token
            do throws(LeibrixError) {
                try await engine.refreshDataset(tenant: tenant, name: name)
                state.withLock { $0.confirmed[name] = token }
            } catch { if error.code != .serializationFailure { made.failure.withLock { $0 = error } } }
        }
        return made
    }
}
