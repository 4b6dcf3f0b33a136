// One tenant's home among three workers. Clients write wherever a worker believes that it is the primary. Workers crash, are drained, lose disks, are cut
// off from the store and from each other; leases end though their workers live, and writes to the store arrive after they were given up.
// A part's home is also wanted at ever other workers, and each worker hears of that late.
import Coordination
import Foundation
import Testing

private final class HomeCluster {
    let world: World
    var workers: [HomeWorker] = []
    private(set) var record: HomeRecord?
    var acknowledged: [Int] = []
    var breaches: [String] = []
    var numbers = 0
    var fenced = 0
    var losesDisks = true

    let part: HomePart?
    var wanted: String?
    var handOvers = 0

    init(seed: UInt64, part: HomePart? = nil) {
        world = World(seed: seed)
        self.part = part
        if part != nil { (record, wanted) = (HomeRecord(origin: "o", primary: nil), "w0") }
        workers = (0..<3).map { HomeWorker("w\($0)", self) }
    }

    func worker(_ name: String) -> HomeWorker? { workers.first { $0.state.worker == name } }
    var reports: [String: WorkerReport] { Dictionary(uniqueKeysWithValues: workers.compactMap(\.report).map { ($0.name, $0) }) }

    /// Compare-and-set. False also for a write that may still arrive.
    func replace(_ old: HomeRecord?, _ new: HomeRecord) -> Bool {
        guard !world.strikes(oneIn: 6) else {
            world.after(world.below(2_000)) { [unowned self] in if record == old { record = HomeRecord(new.text) } }
            return false
        }
        guard record == old else { return false }
        record = new
        return true
    }

    /// The store goes back to an earlier record: from a saved file, or from a snapshot that looks like any other store.
    func restore(_ earlier: HomeRecord?, isLoaded: Bool) {
        record = earlier
        guard isLoaded else { return }
        record?.standby = nil
        record?.isRestored = true
    }

    func check(_ log: [Int], _ name: String) {
        var rest = acknowledged[...]
        for commit in log where commit == rest.first { rest.removeFirst() }
        if let lost = rest.first { breaches.append("\(world.nowMS) ms: \(name) lacks commit \(lost)") }
    }
}

private final class HomeWorker {
    unowned let cluster: HomeCluster
    var state: HomeState
    var logs: [String: [Int]] = [:]
    private var following: Set<String> = []
    private var until = (down: Int64(0), noStore: Int64(0), noPeers: Int64(0), draining: Int64(0))

    init(_ name: String, _ cluster: HomeCluster) {
        self.cluster = cluster
        state = HomeState(worker: name, part: cluster.part, wantsStandby: true)
        tick()
    }

    private var world: World { cluster.world }
    private var hasStore: Bool { world.nowMS >= max(until.down, until.noStore) }
    private var hasPeers: Bool { world.nowMS >= max(until.down, until.noPeers) }

    var report: WorkerReport? {
        var report = WorkerReport(name: state.worker, address: "", isDraining: world.nowMS < until.draining)
        (report.link, report.homes) = ("", state.isPrimary ? ["t"] : [])
        report.marks[HomeID("t", cluster.part)] = CopyMark.all(of: state.copies)
        if let part = cluster.part, state.isPrimary {
            report.parts[HomeID("t", part)] = PartStatus(copy: "", isServing: true)
        }
        return hasStore && !world.strikes(oneIn: 40) ? report : nil
    }

    private func tick() {
        world.after(100 + world.below(200)) { [unowned self] in
            suffer()
            guard world.nowMS >= until.down else { return tick() }
            commit()
            if !hasStore, state.opened == nil { state.opened = state.undisputed?.primary?.id }
            let read = cluster.record
            if cluster.part != nil { hearOfMoves(read) }
            guard hasStore, let step = state.step(read, tenant: "t", workers: cluster.reports) else { return tick() }
            // Others go on between the reading and the step.
            world.after(world.below(400)) { [unowned self] in
                perform(step, read)
                tick()
            }
        }
    }

    private func hearOfMoves(_ record: HomeRecord?) {
        if world.strikes(oneIn: 30) { cluster.wanted = "w\(world.below(3))" }
        if !world.strikes(oneIn: 3) { state.wanted = cluster.wanted }
        guard state.isToStart(record), state.blank == nil else { return }
        cluster.numbers += 1
        state.blank = "c\(cluster.numbers)"
    }

    private func suffer() {
        let end = world.nowMS + Int64(world.below(4_000))
        if world.strikes(oneIn: 40) { until.noStore = end }
        if world.strikes(oneIn: 40) { until.noPeers = end }
        if world.strikes(oneIn: 80) { until.draining = end }
        guard world.strikes(oneIn: 50) else { return }
        (until.down, following) = (end, [])
        close()
        // One disk at a time: the other copy is whole, and no write that would give it up is on its way.
        guard cluster.losesDisks, world.strikes(oneIn: 2), let record = cluster.record, let primary = record.primary,
            let standby = record.standby,
            [primary, standby].allSatisfy({ cluster.worker($0.worker)?.logs[$0.id] != nil }), cluster.replace(record, record.with(standby: standby))
        else { return }
        (state, logs) = (HomeState(worker: state.worker, part: cluster.part, wantsStandby: true), [:])
    }

    private func commit() {
        cluster.numbers += 1
        if !state.isPrimary, hasStore, cluster.record == nil {
            state.blank = state.blank ?? "c\(cluster.numbers)"
            state.opened = state.blank
            if let record = state.claim(nil) { _ = write(record, nil) }
        }
        guard state.isPrimary, !state.isFenced, let id = state.opened else { return }
        logs[id, default: []].append(cluster.numbers)
        if let copy = state.feeding {
            if hasPeers, let standby = cluster.worker(copy.worker), standby.hasPeers, standby.following.contains(copy.id) {
                standby.logs[copy.id]?.append(cluster.numbers)
            } else if hasStore, let alone = state.release(cluster.record), write(alone, cluster.record) {
                state.feeding = nil
            } else {
                state.isFenced = true
                cluster.fenced += 1
                return
            }
        }
        cluster.acknowledged.append(cluster.numbers)
        cluster.check(logs[id] ?? [], state.worker)
    }

    private func close() { (state.opened, state.feeding, state.isFenced) = (nil, nil, false) }

    private func write(_ record: HomeRecord, _ read: HomeRecord?) -> Bool {
        let isDone = cluster.replace(read, record)
        if isDone || record.standby != nil, let primary = record.primary, primary.worker == state.worker {
            state.copies[primary.id] = record
            if state.blank == primary.id { state.blank = nil }
        }
        return isDone
    }

    private func perform(_ step: HomeState.Step, _ read: HomeRecord?) {
        switch step {
        case .open(let record):
            following = []
            if write(record, read) { state.opened = record.primary?.id }
        case .close: close()
        case .write(let record): if write(record, read) { state.feeding = nil }
        case .handOver(let record):
            close()
            if write(record, read), record.standby != nil { cluster.handOvers += 1 }
        case .copy(let record, let name):
            guard write(record, read), hasPeers, let standby = cluster.worker(name), standby.hasPeers else {
                state.failures += 1
                return
            }
            let copy = HomeRecord.Copy(worker: name, id: "v\(cluster.numbers)-\(state.worker)")
            (standby.logs[copy.id], standby.state.copies[copy.id]) = (logs[state.opened ?? ""] ?? [], record.with(standby: copy))
            standby.following.insert(copy.id)
            state.feeding = copy
            _ = write(record.with(standby: copy), record)
        case .discard(let id):
            following.remove(id)
            (state.copies[id], logs[id]) = (nil, nil)
            if state.blank == id { state.blank = nil }
        }
    }
}

@Suite struct HomeSimulationTests {
    @Test func noAcknowledgedCommitIsLostOrForkedUnderAnySeed() {
        var (takeovers, fenced) = (Int64(0), 0)
        let count: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 150 : 10_000
        for seed in 0..<count {
            let cluster = HomeCluster(seed: seed)
            cluster.world.run(until: 25_000)
            cluster.world.isHostile = false
            cluster.world.run(until: 35_000)
            let logs = cluster.workers.flatMap(\.logs.values)
            for log in logs { cluster.check(log, "a copy") }
            #expect(cluster.breaches.isEmpty, "seed \(seed)")
            #expect(cluster.workers.count(where: \.state.isPrimary) == 1 && cluster.record?.standby != nil && logs.count == 2, "seed \(seed) does not heal")
            takeovers += (cluster.record?.term ?? 1) - 1
            fenced += cluster.fenced
        }
        #expect(takeovers > count && fenced > count)
    }

    /// With a loaded file nothing forks. After a snapshot an old copy may serve while the newer ones are away.
    @Test(arguments: [true, false]) func aRestoredStoreDeletesNoAcknowledgedCommit(isLoaded: Bool) {
        var (forgotten, unconfirmed) = (0, 0)
        let count: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 150 : 10_000
        for seed in 0..<count {
            let cluster = HomeCluster(seed: seed)
            cluster.losesDisks = false
            cluster.world.run(until: 5_000)
            guard let saved = cluster.record else { continue }
            cluster.world.run(until: 20_000)
            if cluster.record?.term != saved.term { forgotten += 1 }
            cluster.restore(saved, isLoaded: isLoaded)
            cluster.world.run(until: 35_000)
            cluster.world.isHostile = false
            cluster.world.run(until: 45_000)
            let kept = Set(cluster.workers.flatMap(\.logs.values).joined())
            #expect(kept.isSuperset(of: cluster.acknowledged), "seed \(seed)")
            guard isLoaded else { continue }
            #expect(cluster.breaches.isEmpty, "seed \(seed)")
            if !cluster.workers.contains(where: \.state.isPrimary) { unconfirmed += 1 }
        }
        // A primary that missed the loss of its standby has nobody to confirm it, and waits for an operator.
        #expect(forgotten > count / 5 && unconfirmed <= count / 20)
    }

    @Test func aPartThatKeepsMovingLosesNoCommitAndArrives() {
        var handOvers = 0
        let count: UInt64 = ProcessInfo.processInfo.environment["LEIBRIX_SOAK"] == nil ? 150 : 10_000
        for seed in 0..<count {
            let cluster = HomeCluster(seed: seed, part: .task("s", id: "1", index: 0))
            cluster.world.run(until: 25_000)
            cluster.world.isHostile = false
            cluster.world.run(until: 40_000)
            let logs = cluster.workers.flatMap(\.logs.values)
            for log in logs { cluster.check(log, "a copy") }
            #expect(cluster.breaches.isEmpty, "seed \(seed)")
            #expect(
                cluster.workers.filter(\.state.isPrimary).map(\.state.worker) == [cluster.wanted],
                "seed \(seed) does not arrive")
            #expect(cluster.record?.standby != nil && logs.count == 2, "seed \(seed) does not heal")
            handOvers += cluster.handOvers

            var dropped = cluster.record ?? HomeRecord("")
            dropped.isDropped = true
            #expect(cluster.replace(cluster.record, HomeRecord(dropped.text)))
            cluster.world.run(until: 45_000)
            #expect(
                cluster.workers.allSatisfy { $0.logs.isEmpty && $0.state.opened == nil && $0.state.blank == nil },
                "seed \(seed) keeps a copy")
        }
        #expect(handOvers > count / 2)
    }
}
