// The control store of a worker: a copy of the cluster's definitions and the worker's own epochs, in the SQLite file that a single server has, so
// that a worker serves what it holds after a restart even while the cluster's store is away.
//
//   what is written                        where it goes
//   tenant, user, catalog, setting         to the leader; here when it agreed
//   dataset: made, altered, dropped        the same, without what the worker has loaded of it
//   dataset with a set that was loaded     proposed to the leader as READY; here when it agreed. The engine publishes it only after that
//   epoch                                  here alone
public import Base
public import Catalog
public import ControlStore
public import Coordination
public import EtcdClient
public import Platform

/// What a worker's engines are told.
public enum ClusterChange: Sendable {
    /// Records that others changed; they are in the store already.
    case records([ControlWrite])
    /// Datasets that this worker is to hold now, or to let go of: `mayLoad` tells which.
    case assigned([TenantName])
    /// The cluster has a newer READY set of a dataset than this worker.
    case behind(TenantName)
    /// The store was restored, and cannot tell whether this worker's copy is the newest: it is loaded again.
    case unrecorded(TenantName)
    /// Definitions or READY sets have changed. Comes before what follows from it.
    case updated
}

public final class WorkerStore: ControlStore, ClusterMember {
    private let local: SQLiteControlStore
    public let client: EtcdClient
    public let keys: ClusterKeys
    private let tie: WorkerTie
    public let name: String
    /// What gateways prove. It lies beside the worker's own store, so that a restart needs nobody.
    public let secret: String
    private let state = Lock(WorkerRecords())
    private let claimedBlock: Lock<Int?> = Lock(nil)
    private let follower = Lock<ClusterFollower?>(nil)

    /// Blocks until the cluster has told its definitions; a worker that knows some from before does not wait for a store that is away.
    public init(
        directory: String, name: String, _ client: EtcdClient, keys: ClusterKeys = ClusterKeys(), leaseSeconds: Int = 15, clock: Clock = .system
    ) throws(LeibrixError) {
        local = try SQLiteControlStore(directory: directory)
        self.client = client
        self.keys = keys
        self.name = name
        let own = try local.load()
        secret = try Self.secret(client, keys, directory)
        tie = WorkerTie(name: name, secret: secret, client, keys: keys, leaseSeconds: leaseSeconds, clock: clock)
        state.withLock { $0.remember(own) }
        let hasStore: Bool = try meet(isNew: own.users.isEmpty)
        claimSessionBlock(keptAt: directory + "/cluster.sessions", hasStore: hasStore)
        tie.start()
    }

    /// Its block of process ids. nil only if no start of this worker has reached the store to claim one.
    package var sessionBlock: Int? { claimedBlock.withLock { $0 } }

    /// The file serves a start without the store.
    private func claimSessionBlock(keptAt path: String, hasStore: Bool) {
        let kept: Int? = (try? Files.read(path)).flatMap { Int(String(decoding: $0, as: UTF8.self)) }
        let claimed: Int? = hasStore ? try? keys.claimSessionBlock(for: name, client) : nil
        guard let block = claimed ?? kept, SessionNumbers.blocks.contains(block) else {
            return Log.warning("worker.process-ids", .text("reason", "the store gave it none: restart the worker"))
        }
        claimedBlock.withLock { $0 = block }
        // A full disk must not stop the start.
        if block != kept { try? Files.replace(path, with: Array(String(block).utf8)) }
    }

    private static func secret(_ client: EtcdClient, _ keys: ClusterKeys, _ directory: String) throws(LeibrixError) -> String {
        let path = directory + "/cluster.secret"
        // The data belongs to the cluster that it was written in, whatever the store holds now.
        if Files.exists(path) { return String(decoding: try Files.read(path), as: UTF8.self) }
        var told = false
        while true {
            let found = client.attempt { () throws(EtcdError) in try client.get(.key(keys.secret)).entries.first?.value }
            if case .success(let secret?) = found {
                try Files.replace(path, with: Array(secret.utf8))
                return secret
            }
            if !told { Log.info("worker.waiting", .text("for", "a master that leads")) }
            told = true
            Pause.milliseconds(200)
        }
    }

    private func readData() throws(EtcdError) -> (entries: [EtcdEntry], revision: Int64) {
        guard try client.get(.key(keys.secret)).entries.first?.value == secret else { throw .foreignCluster }
        return try client.get(.prefix(keys.data))
    }

    /// False if the store is away.
    private func meet(isNew: Bool) throws(LeibrixError) -> Bool {
        var told = false
        while true {
            switch client.attempt({ () throws(EtcdError) in try readData() }) {
            case .success(let (entries, revision)) where !entries.isEmpty:
                _ = try absorb(entries, revision)
                return true
            case .failure(let error) where !isNew:
                // What it holds it serves: the definitions are those of its last day.
                Log.warning("worker.store-away", .text("reason", error.reason))
                return false
            default: break
            }
            if !told { Log.info("worker.waiting", .text("for", "a master that leads")) }
            told = true
            Pause.milliseconds(200)
        }
    }

    // MARK: - ControlStore

    public var fence: Int64 { local.fence }
    public func load() throws(LeibrixError) -> ControlState { try local.load() }
    public func load(_ scope: ControlScope) throws(LeibrixError) -> ControlState { try local.load(scope) }
    package func revision() throws(LeibrixError) -> Int64 { try local.revision() }

    /// The definitions as the cluster has them now, which this worker may not have heard yet. Blocks.
    package func loadFromCluster() throws(LeibrixError) -> ControlState {
        // An archive's newest definitions must stay those that the restore reads.
        guard try RestoreProgress.read(client, keys: keys)?.definitions != .pending else {
            throw LeibrixError(
                .notReady, "leibrix cluster restore has not written all definitions yet",
                hint: "If it was interrupted, run it again.")
        }
        switch client.attempt({ () throws(EtcdError) in try readData() }) {
        case .success(let (entries, revision)): return try ControlState(entries, keys, revision: revision)
        case .failure(let error):
            throw LeibrixError(
                .notReady, "the cluster's store cannot be read: \(error.reason)",
                hint: "leibrix status shows the masters.")
        }
    }

    public func nextVersion() throws(LeibrixError) -> Int64 { try local.nextVersion() }

    /// Throws what the leader refuses, and `notReady` while there is none.
    @discardableResult
    public func commit(_ wanted: [ControlWrite]) throws(LeibrixError) -> Int64 {
        let (writes, definitions) = try state.withLock { (state) throws(LeibrixError) in
            let reconciled = try state.reconciled(wanted.filter { $0.homeReplacement == nil })
            return (reconciled, state.definitions(in: reconciled))
        }
        if !definitions.isEmpty {
            try define(definitions, home: wanted.firstNonNil { LeaderRequest.Definition(home: $0) })
        }
        if case let proposals = state.withLock({ $0.proposals(in: writes) }), !proposals.isEmpty {
            for proposal in proposals where !mayLoad(proposal.dataset) {
                throw LeibrixError(
                    .notReady, "dataset \"\(proposal.dataset.name)\" went to other workers while it loaded", hint: "Run the statement again.")
            }
            let answer = try tie.ask(.ready(proposals))
            state.withLock { state in
                state.ownRevision = max(state.ownRevision, answer.revision)
                for (proposal, token) in zip(proposals, answer.tokens) { state.accepted(proposal, token: token) }
            }
        }
        let revision = try local.commit(writes)
        state.withLock { $0.apply(writes) }
        return revision
    }

    private func define(_ definitions: [LeaderRequest.Definition], home: LeaderRequest.Definition?)
        throws(LeibrixError)
    {
        let pending = definitions.filter { $0.path.split(separator: "/").dropFirst(2).first == "datasets" }
        state.withLock { $0.pending += pending }
        let request: LeaderRequest = .define(definitions + (home.map { [$0] } ?? []))
        let answer = EtcdControlStore.caught { () throws(LeibrixError) in try tie.ask(request) }
        try state.withLock { (state) throws(LeibrixError) in
            state.pending.removeAll(where: pending.contains)
            // The news of the change came first: it is made, even if the answer was lost.
            let isHeard = !pending.isEmpty && pending.allSatisfy { state.known[$0.path] == $0.value }
            if isHeard, case .failure = answer { return }
            state.ownRevision = max(state.ownRevision, try answer.get().revision)
            for definition in definitions { state.known[definition.path] = definition.value }
        }
    }

    /// Everybody hears at once that the worker is gone. Blocks.
    public func close() {
        follower.withLock { $0 }?.stop()
        tie.stop()
        local.close()
    }

    /// A descriptor of the data directory's lock, for a tenant's process.
    public func shareLock() throws(LeibrixError) -> Int32 { try local.shareLock() }

    // MARK: - The cluster

    /// Tells of changes from now on, on one thread; first what there is.
    public func follow(_ tell: @escaping @Sendable (ClusterChange) -> Void) {
        let made = ClusterFollower(client, keys: keys, cluster: .withSecret(secret)) { [weak self] news in
            self?.heard(news, tell)
        }
        follower.withLock { $0 = made }
    }

    public var setsVersion: Int { state.withLock { $0.setsVersion } }

    public func assignment(of dataset: TenantName) -> DatasetAssignment {
        state.withLock { $0.assignment(of: dataset) }
    }

    /// Of all datasets, by tenant and name.
    public var assignments: [String: [String: DatasetAssignment]] {
        state.withLock { state in
            state.datasets.keys.reduce(into: [:]) { $0[$1.tenant, default: [:]][$1.name] = state.assignment(of: $1) }
        }
    }

    /// Whether its loads may aim at the READY set's snapshot, and not at the source's newest.
    package func followsReadySet(_ dataset: TenantName) -> Bool {
        state.withLock { $0.datasets[dataset].map { $0.spec.isShard || !$0.spec.quality.refreshGroup.isEmpty } == true }
    }

    /// Notes what is READY before a dataset's source is asked.
    public func willRefresh(_ dataset: TenantName) { state.withLock { $0.begun[dataset] = $0.sets[dataset]?.token ?? 0 } }

    /// Reports the worker under its lease. `published`: the datasets that can be read here, with the source's mark of what is read.
    public func report(_ report: WorkerReport, published: [(dataset: TenantName, mark: String?)]) {
        var report = report
        (report.serving, report.periods) = state.withLock { ($0.serving(published), $0.periods) }
        report.sessionBlock = sessionBlock
        tie.report(report)
    }

    private func heard(_ news: ClusterNews, _ tell: (ClusterChange) -> Void) {
        switch news {
        case .all(let entries, let revision):
            tie.reportAgain()
            hear(entries.filter { $0.key.hasPrefix(keys.data) }, revision, tell)
            assign(entries.map { .put($0) }, isAll: true, tell)
        case .changes(let changes, _):
            let data = changes.filter { $0.key.hasPrefix(keys.data) }
            if changes.contains(where: { $0.key == keys.generation }) { tie.reportAgain() }
            if !data.isEmpty { absorb(data, tell) }
            if changes.contains(where: { $0.key.hasPrefix(keys.assignments) }) { assign(changes, isAll: false, tell) }
        case .silent(_, let reason): Log.warning("worker.store-away", .text("reason", reason))
        }
    }

    private func assign(_ changes: [EtcdChange], isAll: Bool, _ tell: (ClusterChange) -> Void) {
        let changed = state.withLock { state in
            let old = state
            var assigned = isAll ? [:] : state.assigned ?? [:]
            for change in changes {
                guard let unit = ClusterKeys.tail(change.key, after: keys.assignments) else { continue }
                if case .put(let entry) = change { assigned[unit] = Assignments.read(entry.value).contains(name) } else { assigned[unit] = nil }
            }
            state.assigned = assigned
            return state.datasets.keys.filter { isAll || old.holds($0) != state.holds($0) }.sorted()
        }
        if !changed.isEmpty { tell(.assigned(changed)) }
    }

    private func hear(_ entries: [EtcdEntry], _ revision: Int64, _ tell: (ClusterChange) -> Void) {
        var (entries, revision) = (entries, revision)
        while true {
            do throws(LeibrixError) {
                if let writes = try absorb(entries, revision) {
                    tell(.updated)
                    if !writes.isEmpty { tell(.records(writes)) }
                    for dataset in state.withLock({ $0.unrecorded }) { tell(.unrecorded(dataset)) }
                    for dataset in state.withLock({ $0.behind }) { tell(.behind(dataset)) }
                    return
                }
            } catch { return Log.error("worker.records", .text("error", error.description)) }
            // Read before a change of this worker's own.
            // The next read is not, although a restored store counts from a lower revision.
            state.withLock { $0.ownRevision = 0 }
            guard case .success(let again) = client.attempt({ () throws(EtcdError) in try readData() }) else { return }
            (entries, revision) = again
        }
    }

    /// What differs from what was known, written down here; nil when the entries are older than this worker's own last change.
    private func absorb(_ entries: [EtcdEntry], _ revision: Int64) throws(LeibrixError) -> [ControlWrite]? {
        let keys = keys
        let writes = state.withLock { state -> [ControlWrite]? in
            guard revision >= state.ownRevision else { return nil }
            state.sets = [:]
            var values: [String: String?] = state.known.mapValues { _ in nil }
            for entry in entries {
                if let path = ClusterKeys.tail(entry.key, after: keys.records) { values[path] = .some(entry.value) } else { state.hearSet(entry.key, entry.value, keys) }
            }
            return state.hear(values)
        }
        if let writes, !writes.isEmpty { try write(writes) }
        return writes
    }

    private func absorb(_ changes: [EtcdChange], _ tell: (ClusterChange) -> Void) {
        let keys = keys
        let writes = state.withLock { state in
            var values: [String: String?] = [:]
            for change in changes {
                let value: String? = if case .put(let entry) = change { entry.value } else { nil }
                if let path = ClusterKeys.tail(change.key, after: keys.records) { values[path] = .some(value) } else { state.hearSet(change.key, value, keys) }
            }
            return state.hear(values)
        }
        do throws(LeibrixError) {
            if !writes.isEmpty { try write(writes) }
            tell(.updated)
            if !writes.isEmpty { tell(.records(writes)) }
        } catch { Log.error("worker.records", .text("error", error.description)) }
        for dataset in state.withLock({ $0.behind }) { tell(.behind(dataset)) }
    }

    private func write(_ writes: [ControlWrite]) throws(LeibrixError) {
        try local.commit(writes)
        state.withLock { $0.apply(writes) }
    }
}
