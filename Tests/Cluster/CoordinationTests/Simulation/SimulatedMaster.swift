import Coordination

/// A master whose clock runs at its own pace, which freezes and wakes as if nothing had been.
final class SimulatedMaster {
    let name: String
    let world: World
    let store: SimulatedStore
    let units: [String]
    /// Thousandths: how fast its clock runs.
    private let pace: Int64
    private var election = Election(leaseMS: 4_000)
    private var machine: MasterMachine?
    private var known: [String] = []
    private var frozenUntilMS: Int64 = 0

    init(_ name: String, _ world: World, _ store: SimulatedStore, units: [String]) {
        self.name = name
        self.world = world
        self.store = store
        self.units = units
        pace = 900 + Int64(world.below(200))
        handle(.start)
        tick()
    }

    private var clockMS: Int64 { world.nowMS * pace / 1_000 }
    var isLeading: Bool { election.fence != nil }

    private func tick() {
        world.after(400 + world.below(200)) { [self] in
            if world.strikes(oneIn: 120) { frozenUntilMS = world.nowMS + Int64(world.below(12_000)) }
            if world.strikes(oneIn: 200) {
                // A restart: nothing is left of it but its name.
                election = Election(leaseMS: 4_000)
                machine = nil
                handle(.start)
            }
            awake { [self] in
                handle(.tick)
                lead()
            }
            tick()
        }
    }

    /// What a frozen process has to do it does when it wakes.
    private func awake(_ body: @escaping () -> Void) {
        guard frozenUntilMS > world.nowMS else { return body() }
        world.after(Int(frozenUntilMS - world.nowMS), body)
    }

    private func handle(_ event: Election.Event) {
        for action in election.handle(event, nowMS: clockMS) { perform(action) }
    }

    private func answer(_ event: Election.Event) { world.send { [self] in awake { [self] in handle(event) } } }

    private func perform(_ action: Election.Action) {
        let asked = clockMS
        switch action {
        case .askForLease: world.send { [self] in answer(.leaseGranted(store.grant(4_000), askedMS: asked)) }
        case .keepLease(let lease): world.send { [self] in answer(store.keep(lease) ? .leaseKept(lease, askedMS: asked) : .leaseEnded) }
        case .endLease(let lease): world.send { [self] in store.end(lease) }
        case .campaign(let lease): world.send { [self] in answer(store.campaign(name, lease)) }
        case .lead: machine = MasterMachine(strategy: LeastLoaded(byCapacity: false), patienceMS: 6_000)
        case .stopLeading: machine = nil
        }
    }

    private func lead() {
        // Followers hear that the key is gone.
        if election.fence == nil, store.snapshot().leader == nil { answer(.leaderGone(revision: store.revision)) }
        guard let fence = election.fence, machine != nil else { return }
        let seen = store.snapshot()
        for report in seen.reports { machine?.handle(.worker(report), nowMS: clockMS) }
        for name in known where !seen.reports.contains(where: { $0.name == name }) { machine?.handle(.workerGone(name), nowMS: clockMS) }
        known = seen.reports.map(\.name)
        for unit in units { machine?.handle(.unit(unit, .init(copies: 2)), nowMS: clockMS) }
        for (dataset, copies) in SimulationTests.replicas {
            let ready = seen.sets[dataset].map { [dataset: $0.ready.token] } ?? [:]
            machine?.handle(.unit(dataset, .init(copies: copies, ready: ready, parent: String(dataset.prefix(1)))), nowMS: clockMS)
        }
        for name in SimulatedShards.names { machine?.handle(.unit(name, SimulatedShards.unit(name, token: seen.sets[name]?.ready.token)), nowMS: clockMS) }
        for unit in units + SimulationTests.datasets + SimulatedShards.names { machine?.handle(.assigned(unit, seen.assignments[unit] ?? []), nowMS: clockMS) }
        for change in machine?.decide(nowMS: clockMS) ?? [] {
            check(change, seen.reports, seen.assignments[change.unit] ?? [], seen.sets)
            world.send { [self] in if !store.fenced(fence, { store.assign(change) }) { answer(.leaseEnded) } }
        }
    }

    /// The last copy that serves stays.
    private func check(_ change: MasterMachine.Assignment, _ reports: [WorkerReport], _ old: [String], _ sets: [String: SimulatedStore.Set]) {
        guard let token = sets[change.unit]?.ready.token else { return }
        let serving = Set(reports.filter { $0.serving[change.unit] == token }.map(\.name))
        if !serving.isDisjoint(with: old), serving.isDisjoint(with: change.workers) {
            store.breach("\(change.unit) went from \(old) to \(change.workers) while only \(serving.sorted()) serve it")
        }
    }

    /// A worker's proposal, if this master leads; nil when nobody answers.
    func decide(_ dataset: String, mark: Int, rows: Int64, known: Int64, _ answer: @escaping (ReadyDecision, Int64) -> Void) {
        awake { [self] in
            guard let fence = election.fence else { return }
            let old = store.sets[dataset]
            let decision = ReadyRule.decide(old?.ready, proposed: String(mark), rows: ["all": rows], known: known)
            guard case .next = decision else { return answer(decision, old?.ready.token ?? 0) }
            let token = max((old?.ready.token ?? 0) + 1, fence.packed)
            let isDone = store.fenced(fence) {
                store.publish(dataset, .init(ready: ReadySet(token: token, mark: String(mark), rows: ["all": rows]), version: mark))
                SimulatedShards.complete(store)
            }
            if isDone { answer(.copy(token: token), token) }
        }
    }
}
