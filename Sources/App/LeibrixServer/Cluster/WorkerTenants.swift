// A worker's side of its tenants' processes. Each has its tenant's datasets, shards and copies of the home. The worker
// keeps the lease, the listeners and the control store, and reports for all of them.
//
//   worker -> process   cluster.view, cluster.assignments, cluster.change, cluster.gate, cluster.link, cluster.alive,
//                       cluster.leave
//   process -> worker   cluster.holdings, cluster.alive (notes), cluster.willRefresh (call)
package import Base
internal import Catalog
package import ClusterStore
internal import ControlStore
internal import Coordination
internal import Platform
internal import ServerResources
package import TenantMessages

package final class WorkerTenants: Sendable {
    private struct Entry {
        var process: TenantProcess?
        var holdings = Holdings()
        var hasReported = false
        /// Signs of life that the process has not answered. Counted, not timed: the worker may have been stopped too.
        var unanswered = 0
        /// Its last process hung, and no new one has reported yet.
        var isStalled = false
        var sentAssignments: [String: DatasetAssignment] = [:]
        /// While it is suspended: the datasets that were assigned to it. Its holdings stay, since a login resumes it.
        var suspendedWith: Set<String>?
    }

    package static let signOfLifeMS = 1_000
    /// However short the lease is: a process on a crowded machine is slow, not dead.
    private static let silenceMSMin = 15_000

    private let store: WorkerStore
    private let feed: ClusterFeed
    private let isolation: TenantIsolation
    private let entries = Lock<[String: Entry]>([:])
    private let needed = Lock<Set<String>>([])

    init(_ store: WorkerStore, _ feed: ClusterFeed, directory: String, _ isolation: TenantIsolation)
        throws(LeibrixError)
    {
        self.store = store
        self.feed = feed
        self.isolation = isolation
        for folder in try HomeFolder.all(in: directory) where isolation.applies(to: folder.tenant) {
            let (copy, marks) = (try folder.newestCopy(), try folder.marks())
            entries.withLock { entries in
                entries[folder.tenant, default: Entry()].holdings.marks[folder.home] = marks.isEmpty ? nil : marks
                if folder.home.part == nil {
                    entries[folder.tenant, default: Entry()].holdings.copies[folder.tenant] = copy
                } else {
                    entries[folder.tenant, default: Entry()].holdings.parts[folder.home] = copy.map {
                        PartStatus(copy: $0)
                    }
                }
            }
        }
    }

    package var secret: String { store.secret }
    package var holdings: [Holdings] { entries.withLock { $0.values.map(\.holdings) } }
    package var stalled: Set<String> { entries.withLock { Set($0.filter(\.value.isStalled).keys) } }
    private var processes: [TenantProcess] { entries.withLock { $0.values.compactMap(\.process) } }

    package func attach(_ process: TenantProcess) {
        entries.withLock { entries in
            entries[process.tenant, default: Entry()].process = process
            entries[process.tenant]?.sentAssignments = [:]
            entries[process.tenant]?.unanswered = 0
            entries[process.tenant]?.suspendedWith = nil
            feed.subscribe(process.tenant) { process.tell("cluster.view", $0) }
        }
        sendAssignments()
    }

    /// Its copies stay on the disk; nothing of it is served.
    func detach(_ process: TenantProcess) {
        entries.withLock { entries in
            guard let entry = entries[process.tenant], entry.process === process else { return }
            if entry.suspendedWith == nil {
                entries[process.tenant] = Entry(holdings: entry.holdings.unserved, isStalled: entry.isStalled)
            } else {
                entries[process.tenant]?.process = nil
            }
            feed.unsubscribe(process.tenant)
        }
    }

    func assigned(_ tenant: String) -> Set<String> { Self.held(store.assignments[tenant]) }

    private static func held(_ assignments: [String: DatasetAssignment]?) -> Set<String> {
        Set((assignments ?? [:]).filter(\.value.isHeld).keys)
    }

    func holdings(of tenant: String) -> JSON? { entries.withLock { $0[tenant]?.holdings }?.json }

    func suspend(_ tenant: String, _ summary: Suspension.Summary) {
        let holdings = Holdings(json: summary.holdings, of: tenant)
        entries.withLock { entries in
            entries[tenant, default: Entry()].suspendedWith = summary.assigned
            entries[tenant]?.holdings = holdings
            entries[tenant]?.hasReported = true
        }
    }

    /// After an attempt to resume it, which may have failed before there was a process.
    func endSuspension(of tenant: String) {
        entries.withLock { entries in
            guard let entry = entries[tenant], entry.suspendedWith != nil else { return }
            entries[tenant] = Entry(holdings: entry.holdings.unserved)
        }
    }

    func forget(_ tenant: String) {
        _ = entries.withLock { $0.removeValue(forKey: tenant) }
        feed.unsubscribe(tenant)
    }

    package func hear(_ name: String, _ argument: JSON, from process: TenantProcess) {
        let holdings = name == "cluster.holdings" ? Holdings(json: argument, of: process.tenant) : nil
        entries.withLock { entries in
            guard entries[process.tenant]?.process === process else { return }
            entries[process.tenant]?.unanswered = 0
            guard let holdings else { return }
            entries[process.tenant]?.holdings = holdings
            entries[process.tenant]?.hasReported = true
            entries[process.tenant]?.isStalled = false
        }
    }

    /// To be called every `signOfLifeMS`. Ends a process that has not answered for a lease: the worker's own lease would
    /// keep its homes here for ever.
    package func exchangeSignsOfLife(leaseMS: Int) {
        let limit = max(leaseMS, Self.silenceMSMin) / Self.signOfLifeMS
        let hung = entries.withLock { entries in
            var hung: [TenantProcess] = []
            for (tenant, entry) in entries {
                guard let process = entry.process else { continue }
                entries[tenant]?.unanswered += 1
                guard entry.unanswered == limit else { continue }
                entries[tenant]?.holdings = entry.holdings.unserved
                entries[tenant]?.isStalled = true
                hung.append(process)
            }
            return hung
        }
        for process in hung { process.endAsHung(silentMS: limit * Self.signOfLifeMS) }
        tellAll("cluster.alive")
    }

    /// The process must know the set that was just noted: loading an earlier one now would turn the dataset back.
    func willRefresh(_ dataset: TenantName) {
        store.willRefresh(dataset)
        if store.followsReadySet(dataset) { sendAssignments() }
    }

    package func tellAll(_ name: String) { for process in processes { process.tell(name) } }

    /// Read and sent under one lock, so that an older state never follows a newer one.
    func sendAssignments() {
        entries.withLock { entries in
            guard !entries.isEmpty else { return }
            let all = store.assignments
            for (tenant, entry) in entries where all[tenant, default: [:]] != entry.sentAssignments {
                let own = all[tenant, default: [:]]
                entry.process?.tell("cluster.assignments", .object(own.map { JSON.Member($0, $1.json) }))
                entries[tenant]?.sentAssignments = own
            }
        }
    }

    /// A process learns of roles when the worker has applied the change, so its gate stays closed until then.
    package func forward(_ change: ClusterChange, thenApply apply: () -> Void) {
        var gated: Set<String> = []
        switch change {
        case .updated, .assigned: sendAssignments()
        case .records(let writes): gated = writes.tenantsWithSeveralParts
        default: break
        }
        let processes = processes
        let closed = processes.filter { gated.contains($0.share.tenant) }
        for process in closed { process.tell("cluster.gate", .bool(false)) }
        for process in processes {
            if let own = change.json(keeping: process.share.isOwn) { process.tell("cluster.change", own) }
        }
        apply()
        for process in closed { process.tell("cluster.gate", .bool(true)) }
    }

    /// Starts the processes of tenants that have anything here, or are to.
    package func startNeeded(_ processes: TenantProcesses) {
        let assignments: [String: [String: DatasetAssignment]] = store.assignments
        var tenants = Set(assignments.filter { $1.values.contains(where: \.isHeld) }.keys)
        tenants.formUnion(holdings.flatMap(\.copies.keys))
        tenants.formUnion(processes.resources.datasetBytesHeld.keys)
        tenants.formUnion(holdings.flatMap(\.parts.keys).map(\.tenant))
        let view = feed.view
        tenants.formUnion(view.homes.filter { $0.record.workers.contains(store.name) }.map(\.home.tenant))
        tenants.formUnion(view.map.wanted.filter { $0.value == store.name }.keys.map(\.tenant))
        needed.withLock { $0 = tenants }
        let suspended: [String: Set<String>] = entries.withLock { $0.compactMapValues(\.suspendedWith) }
        for tenant in tenants where suspended[tenant] == nil { processes.keepRunning(tenant) }
        guard view.isKnown, !suspended.isEmpty else { return }
        let homes: [HomeID] =
            view.homes.filter { $0.record.workers.contains(store.name) }.map(\.home)
            + view.map.wanted.filter { $0.value == store.name && $0.key.part != nil }.keys
        let withHomes = Set(homes.map(\.tenant))
        for (tenant, before) in suspended {
            // A copy that has merely fallen behind catches up when a client comes. Otherwise replicas of a source that
            // keeps changing would wake each other for ever.
            let published: [TenantName: String?] = entries.withLock { $0[tenant]?.holdings.published } ?? [:]
            let isLastCopy: Bool = before.contains { name in
                let dataset = TenantName(tenant, name)
                guard let ready = assignments[tenant]?[name], ready.token > 0 else { return false }
                return published[dataset] != .some(ready.mark) && view.holders(of: dataset).isEmpty
            }
            guard Self.held(assignments[tenant]) != before || withHomes.contains(tenant) || isLastCopy else { continue }
            processes.keepRunning(tenant, evenIfSuspended: true)
        }
    }

    /// How many of those that `startNeeded` found have not reported yet.
    var startingCount: Int {
        let tenants = needed.withLock { $0 }
        return entries.withLock { entries in
            tenants.count { isolation.applies(to: $0) && entries[$0]?.hasReported != true }
        }
    }

    func needs(_ tenant: String) -> Bool { needed.withLock { $0.contains(tenant) } }
}
