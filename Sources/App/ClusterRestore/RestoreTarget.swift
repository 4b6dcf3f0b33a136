// Which homes a restore replaces, and what is lost with each. No I/O.
internal import Archive
internal import Catalog
internal import ClusterAdministration
internal import ClusterStore
internal import ControlStore
internal import Coordination

/// A home, and the databases of the source that it gets; nil is the tenant's first.
struct RestoreTarget: Equatable {
    let home: HomeID
    var databases: [String?]
}

struct RestoreSelection {
    let request: RestoreRequest
    let progress: RestoreProgress
    let view: ClusterView

    /// The end of its own archive is nothing new to a cluster: it brings back what is lost, and touches nothing else.
    private var onlyRepairs: Bool {
        request.isArchive && request.untilMicros == nil && request.database == nil && progress.definitions == .kept
    }

    func wants(_ name: DatabaseName) -> Bool {
        guard request.tenant ?? name.tenant == name.tenant else { return false }
        guard let tenant = view.tenants[name.tenant] else { return progress.definitions == .pending }
        let chosen: String = request.database ?? name.database ?? RestoreRequest.firstDatabase
        if let database = name.database, tenant.database(database) == nil {
            return chosen == database && !onlyRepairs && progress.definitions != .written
        }
        let home: HomeID = tenant.home(of: name.database)
        guard
            chosen == name.database ?? RestoreRequest.firstDatabase
                || chosen == RestoreRequest.firstDatabase && home.part == nil
        else { return false }
        return !isRestored(home) && !(onlyRepairs && hasRunningCopy(home))
    }

    /// By this restore, before it was interrupted.
    func isRestored(_ home: HomeID) -> Bool {
        view.record(of: home).map { progress.origins.contains($0.origin) } == true && hasRunningCopy(home)
    }

    /// Whether a running worker has a copy that the home's record names.
    private func hasRunningCopy(_ home: HomeID) -> Bool {
        guard let record = view.record(of: home) else { return false }
        return view.workers.contains { $0.marks[home, default: []].contains { record.names($0.id) } }
    }

    /// `cluster` has the definitions after the restore. A tenant gets no home while there is nothing to put into it.
    func targets(of source: ControlState, in cluster: ControlState, hasData: (_ tenant: String) -> Bool)
        -> [RestoreTarget]
    {
        var databases: [HomeID: [String?]] = [:]
        for name in source.tenants.values.flatMap(DatabaseName.all) where wants(name) {
            guard let tenant = cluster.tenants[name.tenant] else { continue }
            let record: HomeRecord? = view.record(of: HomeID(tenant.name))
            if name.database == nil, !hasData(tenant.name), record?.primary == nil { continue }
            databases[tenant.home(of: name.database), default: []].append(name.database)
        }
        return databases.map { RestoreTarget(home: $0, databases: $1) }.sorted { $0.home < $1.home }
    }

    /// Why a home may have commits that the source lacks; nil for one that is lost, or has never held anything.
    func signOfLife(of home: HomeID) -> String? {
        guard let record = view.record(of: home), !record.isFence else { return nil }
        guard record.primary != nil else { return record.views == nil ? nil : "has views and schemas" }
        if let worker = view.workers.first(where: { $0.serves(home) }) { return "is served by \(worker.name)" }
        let holder: WorkerReport? = view.workers.first {
            $0.marks[home, default: []].contains { $0.origin == record.origin }
        }
        if let holder { return "has a copy at \(holder.name)" }
        return record.workers.first { view.map.workers[$0] == nil }.map {
            "may have a copy at \($0), which does not run"
        }
    }
}
