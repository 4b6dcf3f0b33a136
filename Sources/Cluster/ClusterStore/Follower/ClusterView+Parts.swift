public import Base
internal import Catalog
public import Coordination

extension ClusterView {
    /// The home that serves logins to a database. Names other than those of CREATE DATABASE mean the first one.
    public func homeID(tenant: String, database: String) -> HomeID {
        HomeID(tenant, tenants[tenant]?.database(database)?.homeID.map { HomePart.database(database, id: $0) })
    }

    /// nil for a part that was dropped.
    public func record(of home: HomeID) -> HomeRecord? {
        guard home.part != nil else { return map.homes[home.tenant] }
        return map.parts[home].flatMap { $0.isDropped ? nil : $0 }
    }

    /// A tenant's parts of one kind, in order, without those that were dropped.
    public func parts(of tenant: String, kind: HomePart.Kind) -> [(home: HomeID, record: HomeRecord)] {
        map.parts.filter { $0.key.tenant == tenant && $0.key.part?.kind == kind && !$0.value.isDropped }
            .sorted { $0.key < $1.key }.map { (home: $0.key, record: $0.value) }
    }

    /// The homes of all tenants and parts, in order.
    public var homes: [(home: HomeID, record: HomeRecord)] {
        let own = map.homes.filter { $0.value.primary != nil }.map { (home: HomeID($0.key), record: $0.value) }
        let parts = map.parts.filter { !$0.value.isDropped }.map { (home: $0.key, record: $0.value) }
        return (own + parts).sorted { $0.home < $1.home }
    }

    /// The worker that a home is on its way to.
    public func destination(of home: HomeID) -> String? {
        map.wanted[home].flatMap {
            [PartPlacement.anyWorker, record(of: home)?.primary?.worker].contains($0) ? nil : $0
        }
    }

    /// `placing`, `restoring`, `opening`, `serving`, `moving`, `away`, `lost` or `unconfirmed`.
    public func state(of home: HomeID) -> String {
        guard let record = record(of: home), let primary = record.primary else { return "placing" }
        if record.isFence { return "restoring" }
        if isUnconfirmed(home, record) { return "unconfirmed" }
        guard let worker = map.workers[primary.worker], !worker.stalled.contains(home.tenant) else { return "away" }
        if worker.serves(home) { return destination(of: home) == nil ? "serving" : "moving" }
        return worker.copy(of: home) == primary.id ? "opening" : "lost"
    }

    /// Whether the record comes from a restored store, and the workers have yet to confirm or replace it.
    private func isUnconfirmed(_ home: HomeID, _ record: HomeRecord) -> Bool {
        guard record.primary.flatMap({ map.workers[$0.worker] })?.serves(home) != true else { return false }
        return record.isRestored || record.isOutranked(home, among: map.workers)
    }

    /// Whole copies at running workers that are neither in use nor known to be contained in the one that is.
    public var keptCopies: [(home: HomeID, worker: String, mark: CopyMark)] {
        var kept: [(home: HomeID, worker: String, mark: CopyMark)] = []
        for worker in workers {
            for (home, marks) in worker.marks.sorted(by: { $0.key < $1.key }) {
                let record = home.part == nil ? map.homes[home.tenant] : map.parts[home]
                for mark in marks {
                    // A new standby's mark is a moment ahead of the record.
                    let isInUse =
                        record?.names(mark.id) == true || mark.primary != nil && mark.primary == record?.primary?.id
                    if isInUse || record?.isDropped == true || record?.descends(from: mark) == true { continue }
                    kept.append((home, worker.name, mark))
                }
            }
        }
        return kept
    }

    /// Who may answer a statement of a session in this home: a part's primary alone.
    public func rank(_ home: HomeID, datasets: [String]) -> (best: [WorkerReport], others: [WorkerReport]) {
        guard home.part != nil else { return rank(home.tenant, datasets: datasets) }
        return (record(of: home)?.primary.flatMap { map.workers[$0.worker] }.map { [$0] } ?? [], [])
    }

    static func beingRestored(_ home: HomeID) -> LeibrixError {
        LeibrixError(
            .notReady, "\(home) is being restored",
            hint: "Try again. If leibrix cluster restore was interrupted, run it again.")
    }

    /// Why a home does not answer.
    public func unavailability(of home: HomeID, detail: String? = nil) -> LeibrixError {
        guard let worker = record(of: home)?.primary?.worker else {
            return LeibrixError(
                .notReady, "\(home) has no home", detail: detail,
                hint: "Try again. If its creation or its drop was interrupted, drop it.")
        }
        if state(of: home) == "restoring" { return Self.beingRestored(home) }
        if state(of: home) == "unconfirmed" {
            return LeibrixError(
                .notReady, "\(home) is not served: the cluster's store was restored, and may not name the newest copy",
                hint: "Start all workers. If one is lost, choose a copy with leibrix status and leibrix cluster rehome."
            )
        }
        guard home.part != nil else { return Self.homeIsAway(home.tenant, worker, detail: detail) }
        return LeibrixError(
            .notReady, "worker \(worker), which has \(home), does not serve it", detail: detail,
            hint: "Try again; leibrix status tells whether a standby takes over. If there is none, start the worker.")
    }
}
