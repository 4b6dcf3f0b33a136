// The leading master at work: it answers workers' requests, places tenants, and keeps the store tidy. Everything happens on one thread, in the
// order of the store's news; every write goes through the fenced store, so that one who leads no longer changes nothing.
internal import Base
internal import Catalog
internal import ControlStore
internal import Coordination
internal import EtcdClient
internal import Platform

final class Leader: Sendable {
    private struct State {
        var records = LeaderRecords()
        var machine: MasterMachine
        var spreads: SpreadMachine
        var drained: Set<String> = []
        var reports: [String: WorkerReport] = [:]
        /// By worker of an unsupported release: the answer to its requests. It is not among `reports`.
        var refusals: [String: LeibrixError] = [:]
        /// Requests by the revision that made them, which is their order.
        var requests: [Int64: EtcdEntry] = [:]
        var homes: [String: HomeRecord] = [:]
        var parts = PartRecords()
        var replicas: String?
        var isKnown = false

        init(_ configuration: MasterConfiguration) {
            machine = MasterMachine(strategy: configuration.strategy, patienceMS: configuration.patienceMS)
            spreads = SpreadMachine(patienceMS: configuration.patienceMS)
        }
    }

    let store: EtcdControlStore
    private let configuration: MasterConfiguration
    private let clock: Clock
    private let pool = BlockingPool(name: "leader", threads: 1)
    private let state: Lock<State>
    private let follower = Lock<ClusterFollower?>(nil)
    private let ticker = Lock<Ticker?>(nil)
    /// Called when the store says that another one leads.
    private let onLost: @Sendable () -> Void

    init(_ store: EtcdControlStore, _ configuration: MasterConfiguration, clock: Clock, onLost: @escaping @Sendable () -> Void) {
        self.store = store
        self.configuration = configuration
        self.clock = clock
        self.onLost = onLost
        state = Lock(State(configuration))
        let follower = ClusterFollower(store.client, keys: store.keys) { [weak self] news in
            guard let self else { return }
            self.pool.start { [weak self] in self?.heard(news) }
        }
        self.follower.withLock { $0 = follower }
        let ticker = Ticker(name: "leader-tick", milliseconds: 500) { [weak self] in
            guard let self, self.pool.queued == 0 else { return }
            self.pool.start { [weak self] in self?.work() }
        }
        self.ticker.withLock { $0 = ticker }
    }

    func stop() {
        ticker.withLock { $0 }?.stop()
        follower.withLock { $0 }?.stop()
    }

    private var nowMS: Int64 { Int64(clock.monotonicNanos() / 1_000_000) }

    // MARK: - News

    private func heard(_ news: ClusterNews) {
        switch news {
        // What was read before it is handled may be older than what was written since.
        case .all: state.withLock { $0.isKnown = false }
        case .changes(let changes, _): state.withLock { for change in changes { Self.apply(change, to: &$0, store.keys, nowMS) } }
        case .silent: return
        }
        // Each round places everything: one serves all the news that wait.
        if pool.queued == 0 { work() }
    }

    private func begin(_ state: inout State, _ entries: [EtcdEntry]) {
        state = State(configuration)
        state.records = LeaderRecords(entries, store.keys)
        for entry in entries { Self.apply(.put(entry), to: &state, store.keys, nowMS) }
        state.isKnown = true
    }

    /// Records are not heard of: the leader wrote them.
    private static func apply(_ change: EtcdChange, to state: inout State, _ keys: ClusterKeys, _ nowMS: Int64) {
        let value: String? = if case .put(let entry) = change { entry.value } else { nil }
        state.parts.apply(change.key, value, keys)
        if let name = ClusterKeys.tail(change.key, after: keys.workers) {
            let report: WorkerReport? = value.flatMap { WorkerReport(text: $0) }
            if let refusal = report?.releaseRefusal, state.refusals[name] == nil {
                Log.error("leader.worker-refused", .text("error", refusal.description))
            }
            state.refusals[name] = report?.releaseRefusal
            if let report, report.releaseRefusal == nil {
                state.reports[name] = report
            } else {
                state.reports[name] = nil
                state.machine.handle(.workerGone(name), nowMS: nowMS)
            }
            Self.tell(name, &state, nowMS)
        } else if let name = ClusterKeys.tail(change.key, after: keys.drained) {
            if value == nil { state.drained.remove(name) } else { state.drained.insert(name) }
            Self.tell(name, &state, nowMS)
        } else if let tenant = ClusterKeys.tail(change.key, after: keys.homes) {
            state.homes[ClusterKeys.name(tenant)] = value.map { HomeRecord($0) }
        } else if change.key == keys.replicas {
            state.replicas = value
        } else if let unit = ClusterKeys.tail(change.key, after: keys.assignments) {
            state.machine.handle(.assigned(unit, value.map(Assignments.read) ?? []), nowMS: nowMS)
        } else if change.key.hasPrefix(keys.requests) {
            switch change {
            case .put(let entry): state.requests[entry.createRevision] = entry
            case .delete(let key, _): state.requests = state.requests.filter { $0.value.key != key }
            }
        }
    }

    private static func tell(_ name: String, _ state: inout State, _ nowMS: Int64) {
        guard var report = state.reports[name] else { return }
        if state.drained.contains(name) { report.isDraining = true }
        state.machine.handle(.worker(report), nowMS: nowMS)
    }

    // MARK: - Work

    private func work() {
        guard state.withLock({ $0.isKnown }) || reload() else { return }
        do throws(LeibrixError) {
            try publishReplicas()
            try makeFirstRecords()
            while let request = state.withLock({ state in state.requests.min { $0.key < $1.key }.map { state.requests.removeValue(forKey: $0.key) } ?? nil }) {
                try answer(request)
            }
            try placePeriods()
            try place()
            try placeParts()
        } catch {
            if error.code == .directoryLocked { return onLost() }
            // What was not done is still in the store: it is heard of again, or asked for again.
            Log.warning("leader.store", .text("error", error.description))
            state.withLock { $0.isKnown = false }
        }
    }

    /// False while the store does not answer.
    private func reload() -> Bool {
        guard let entries = try? store.client.get(.prefix(store.keys.prefix)).entries else { return false }
        state.withLock { begin(&$0, entries) }
        return true
    }

    private func publishReplicas() throws(LeibrixError) {
        let replicas = String(configuration.replicas)
        guard state.withLock({ $0.replicas }) != replicas else { return }
        _ = try store.commit([], [.put(store.keys.replicas, replicas)])
        state.withLock { $0.replicas = replicas }
    }

    /// A cluster begins with the tenant and the administrator that a single server begins with.
    private func makeFirstRecords() throws(LeibrixError) {
        guard state.withLock({ $0.records.values.isEmpty }) else { return }
        let tenant = TenantRecord(name: TenantRecord.defaultName)
        var admin = UserRecord(name: UserRecord.adminName, tenant: tenant.name, isAdministrator: true)
        admin.password = configuration.firstPassword
        let first: [ControlRecord] = [.tenant(tenant), .user(admin)]
        let definitions = first.map { LeaderRequest.Definition(path: $0.key.path, value: $0.etcdValue, was: nil) }
        let change = try state.withLock({ $0.records }).define(definitions, store.keys)
        // Never over records that `cluster load` has just written: that would take admin's password away.
        _ = try store.commit(
            [], change.operations + [.put(store.keys.secret, Base64.encode(Random.bytes(32)))],
            given: first.map { .createRevision(store.keys.record($0.key), 0) })
        state.withLock { $0.records.done(change) }
    }

    private func answer(_ request: EtcdEntry) throws(LeibrixError) {
        let keys = store.keys
        let records = state.withLock { $0.records }
        let decided: Result<LeaderRecords.Change, LeibrixError> = EtcdControlStore.caught { () throws(LeibrixError) in
            let worker = String(request.key.dropFirst(keys.requests.count).prefix { $0 != "/" })
            if let refusal = state.withLock({ $0.refusals[worker] }) { throw refusal }
            switch LeaderRequest(request.value) {
            case .define(let definitions): return try records.define(withHomes: definitions, store)
            case .ready(let proposals): return try records.ready(all: proposals, keys, floor: store.fence, from: worker)
            case nil: throw LeibrixError(.protocolViolation, "the request cannot be read", hint: "Bring all masters and workers to one version.")
            }
        }
        let answer = LeaderAnswer(decided.map(\.tokens))
        let key = keys.answers + request.key.dropFirst(keys.requests.count)
        let change = (try? decided.get()) ?? LeaderRecords.Change()
        do throws(LeibrixError) {
            // The answer lives as long as who asked: both hang on one lease.
            _ = try store.commit(
                [], change.operations + [.delete(.key(request.key)), .put(key, answer.text, lease: request.lease)],
                given: [.createRevision(request.key, request.createRevision)] + change.conditions)
        } catch {
            // It was answered before, or taken back, or its worker's lease has ended.
            guard [.internal, .cancelled].contains(error.code) else { throw error }
            Log.info("leader.unanswered", .text("request", request.key), .text("reason", error.detail ?? error.message))
            // An earlier answer that timed out may have been written late. Without its set in memory, the other shards
            // of a dataset would never complete it.
            if error.code == .cancelled, !reload() { throw error }
            return
        }
        state.withLock { $0.records.done(change) }
    }

    private func placePeriods() throws(LeibrixError) {
        let (keys, floor, now) = (store.keys, store.fence, nowMS)
        let changes = state.withLock { state in
            var workers = state.reports
            for name in state.drained { workers[name]?.isDraining = true }
            return state.records.spread(&state.spreads, over: Array(workers.values), keys, floor: floor, nowMS: now)
        }
        for change in changes where !change.operations.isEmpty {
            _ = try store.commit([], change.operations)
            state.withLock { $0.records.done(change) }
        }
    }

    private func place() throws(LeibrixError) {
        let now = nowMS
        let changes = state.withLock { state in
            let units = state.records.units(copies: configuration.replicas, homes: state.homes)
            for (name, unit) in units { state.machine.handle(.unit(name, unit), nowMS: now) }
            for name in state.machine.assigned.keys where units[name] == nil { state.machine.handle(.unitGone(name), nowMS: now) }
            return state.machine.decide(nowMS: now)
        }
        for start in stride(from: 0, to: changes.count, by: 100) {
            let part = changes[start..<min(start + 100, changes.count)]
            let operations = part.map { change -> EtcdOperation in
                let key = store.keys.assignments + change.unit
                return change.workers.isEmpty ? .delete(.key(key)) : .put(key, Assignments.text(change.workers))
            }
            _ = try store.commit([], operations)
            state.withLock { for change in part { $0.machine.handle(.assigned(change.unit, change.workers), nowMS: now) } }
            for change in part { Log.info("leader.assigned", .text("unit", change.unit), .text("workers", Assignments.text(change.workers))) }
        }
    }

    private func placeParts() throws(LeibrixError) {
        let (keys, now) = (store.keys, nowMS)
        let writes = state.withLock { state in
            var workers = state.reports
            for name in state.drained { workers[name]?.isDraining = true }
            return state.parts.decide(homes: state.homes, workers: workers, keys, nowMS: now)
        }
        for start in stride(from: 0, to: writes.count, by: 100) {
            let batch = writes[start..<min(start + 100, writes.count)]
            do throws(LeibrixError) {
                _ = try store.commit([], batch.map(\.operation), given: batch.map(\.condition))
            } catch {
                // A key has changed. The news of that brings the next round.
                if error.code == .cancelled { return }
                throw error
            }
            state.withLock { for write in batch { $0.parts.apply(write.key, write.new, keys) } }
        }
    }
}

/// Who is to hold a unit, as the store has it.
enum Assignments {
    static func text(_ workers: [String]) -> String { workers.joined(separator: ",") }
    static func read(_ text: String) -> [String] { text.split(separator: ",").map(String.init) }
}
