// The store as etcd behaves: revisions, leases that end by its own clock, and transactions that compare the leader's key. It also holds the
// checks of what must never be written.
import Coordination

final class SimulatedStore {
    struct Set {
        var ready: ReadySet
        /// Of the source, which only grows: what the set was read from.
        var version: Int
    }

    let world: World
    private(set) var revision: Int64 = 1
    private var leases: [Int64: (endMS: Int64, ttlMS: Int64)] = [:]
    private(set) var leader: (name: String, fence: Fence, lease: Int64)?
    private(set) var reports: [String: (report: WorkerReport, lease: Int64)] = [:]
    private var reportedMS: [String: Int64] = [:]
    private(set) var assignments: [String: [String]] = [:]
    private(set) var sets: [String: Set] = [:]
    /// Source versions that were READY at some time, by dataset.
    private(set) var history: [String: Swift.Set<Int>] = [:]
    private(set) var breaches: [String] = []
    private(set) var refusals = 0

    init(_ world: World) { self.world = world }

    func breach(_ text: String) { if breaches.count < 10 { breaches.append("\(world.nowMS) ms: \(text)") } }

    private func expire() {
        for (lease, entry) in leases where entry.endMS <= world.nowMS { end(lease) }
    }

    func end(_ lease: Int64) {
        leases[lease] = nil
        if leader?.lease == lease { leader = nil }
        reports = reports.filter { $0.value.lease != lease }
        revision += 1
    }

    func grant(_ ttlMS: Int64) -> Int64 {
        expire()
        revision += 1
        leases[revision] = (world.nowMS + ttlMS, ttlMS)
        return revision
    }

    func keep(_ lease: Int64) -> Bool {
        expire()
        guard let ttl = leases[lease]?.ttlMS else { return false }
        leases[lease]?.endMS = world.nowMS + ttl
        return true
    }

    func campaign(_ name: String, _ lease: Int64) -> Election.Event {
        expire()
        guard leases[lease] != nil else { return .leaseEnded }
        if let leader { return leader.lease == lease ? .won(leader.fence, lease: lease) : .lost(to: leader.name) }
        revision += 1
        leader = (name, Fence(generation: 1, revision: revision), lease)
        return .won(Fence(generation: 1, revision: revision), lease: lease)
    }

    /// A worker writes one report after the other: an earlier one never comes later.
    func report(_ report: WorkerReport, _ lease: Int64, sentMS: Int64) -> Bool {
        expire()
        guard leases[lease] != nil else { return false }
        guard sentMS >= reportedMS[report.name] ?? 0 else { return true }
        reportedMS[report.name] = sentMS
        revision += 1
        reports[report.name] = (report, lease)
        return true
    }

    /// Every write of a leader comes by here.
    func fenced(_ fence: Fence, _ body: () -> Void) -> Bool {
        expire()
        guard leader?.fence == fence else {
            refusals += 1
            return false
        }
        revision += 1
        body()
        return true
    }

    func assign(_ assignment: MasterMachine.Assignment) { assignments[assignment.unit] = assignment.workers.isEmpty ? nil : assignment.workers }

    func publish(_ dataset: String, _ set: Set) {
        if let old = sets[dataset] {
            // A shard that loaded before the first one goes back to that one's state; nobody reads it alone.
            if set.version < old.version, !SimulatedShards.names.dropFirst().contains(dataset) {
                breach("\(dataset) went back from version \(old.version) to \(set.version)")
            }
            if set.ready.token <= old.ready.token { breach("\(dataset) got a token that is not larger") }
        }
        sets[dataset] = set
        history[dataset, default: []].insert(set.version)
    }

    /// As a watcher would have it: everything at one revision.
    func snapshot() -> (reports: [WorkerReport], assignments: [String: [String]], sets: [String: Set], leader: String?, revision: Int64) {
        expire()
        return (reports.values.map(\.report), assignments, sets, leader?.name, revision)
    }
}
