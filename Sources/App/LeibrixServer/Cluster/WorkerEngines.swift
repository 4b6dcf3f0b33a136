internal import Base
internal import Catalog
package import ClusterStore
internal import Coordination
internal import DatasetEngine
internal import Platform
internal import Shards
package import TenantMessages

/// How a process is attached to its cluster.
package struct ClusterContext: Sendable {
    package let member: any ClusterMember
    let feed: ClusterFeed

    package init(member: any ClusterMember, feed: ClusterFeed) { (self.member, self.feed) = (member, feed) }
}

/// Keeps one process's engines in step with the cluster: the worker's own process, or a tenant's.
package struct WorkerEngines: Sendable {
    package static let tickMS = 200

    package let parts: ServerParts
    package let homes: HomeKeeper
    package let links: WorkerLinks

    package init(starting parts: ServerParts, _ homes: HomeKeeper) {
        self.parts = parts
        self.homes = homes
        links = WorkerLinks(parts, homes)
        let databases = DatabaseHomes(parts.tenants, homes)
        parts.tenants.databaseHomes.withLock { $0 = databases }
        homes.register(databases, for: .database)
        homes.start(parts.tenants)
    }

    /// Blocks.
    package func apply(_ change: ClusterChange) {
        switch change {
        case .records(let writes):
            parts.follow(writes)
            parts.tasks?.applyLimits()
        case .assigned(let datasets): datasets.forEach(place)
        case .behind(let dataset): parts.datasets.catchUp(dataset)
        case .unrecorded(let dataset):
            parts.datasets.vacate(dataset)
            place(dataset)
        case .updated: break
        }
    }

    private func place(_ dataset: TenantName) {
        let engine = parts.datasets
        guard homes.member.mayLoad(dataset) else { return engine.vacate(dataset) }
        guard case .notReady = engine.readiness(tenant: dataset.tenant, name: dataset.name) else {
            return engine.catchUp(dataset)
        }
        // Catching up leaves a dataset alone whose last load failed, as one does that is taken away meanwhile.
        Task { try? await engine.refreshDataset(tenant: dataset.tenant, name: dataset.name, wait: false) }
    }

    /// To be called every `tickMS`. Blocks.
    package func tick() -> Holdings {
        // A load may end just after its dataset went elsewhere.
        for (dataset, _) in parts.datasets.published where !homes.member.mayLoad(dataset) {
            parts.datasets.vacate(dataset)
        }
        parts.shards?.tick()
        var report = WorkerReport(name: "", address: "")
        homes.describe(in: &report)
        // A replacement returns when no worker reports the old version any more.
        let outgoing: Set<TenantName> = parts.datasets.outgoing
        let published = Dictionary(
            uniqueKeysWithValues: parts.datasets.published.filter { !outgoing.contains($0.dataset) }.map {
                ($0.dataset, $0.mark)
            })
        return Holdings(
            published: published, homes: report.homes, copies: report.copies, parts: report.parts, marks: report.marks)
    }

    /// Blocks.
    package func handOverHomes() { homes.stop(parts.tenants) }

    /// Hands homes over first, so that no tenant waits for the longest statement to finish.
    package func stop(deadlineMS: Int) async {
        try? await BlockingPool(name: "hand-over", threads: 1).run { () throws(LeibrixError) in handOverHomes() }
        await links.drain(deadlineMS: deadlineMS)
    }
}
