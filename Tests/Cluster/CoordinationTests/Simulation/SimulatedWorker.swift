import Coordination

/// A source that moves on, and sometimes says that it is empty.
final class SimulatedSource {
    private(set) var version = 1
    func advance() { version += 1 }
    static func rows(_ version: Int) -> Int64 { Int64(version * 10 + 7) }
}

final class SimulatedWorker {
    struct Held {
        var version: Int
        var rows: Int64
        var token: Int64
    }

    let name: String
    private let world: World
    private let store: SimulatedStore
    private let masters: [SimulatedMaster]
    private let sources: [String: SimulatedSource]
    private var session = WorkerSession(leaseMS: 3_000)
    private(set) var held: [String: Held] = [:]
    private var loading: Set<String> = []
    /// Grows with each restart: what was begun before ends nowhere.
    private var life = 0
    private(set) var isUp = true

    init(_ name: String, _ world: World, _ store: SimulatedStore, _ masters: [SimulatedMaster], _ sources: [String: SimulatedSource]) {
        self.name = name
        self.world = world
        self.store = store
        self.masters = masters
        self.sources = sources
        handle(.start)
        tick()
    }

    private func tick() {
        world.after(300 + world.below(200)) { [self] in
            if isUp, world.strikes(oneIn: 150) {
                isUp = false
                life += 1
                loading = []
                world.after(world.below(15_000)) { [self] in
                    isUp = true
                    session = WorkerSession(leaseMS: 3_000)
                    // What it held it maps again; sometimes the disk is new.
                    if world.below(3) == 0 { held = [:] }
                    handle(.start)
                }
            }
            if isUp { work() }
            tick()
        }
    }

    private func work() {
        let assignments = store.assignments
        for dataset in held.keys where !((assignments[dataset] ?? assignments[Self.unit(dataset)])?.contains(name) ?? true) { held[dataset] = nil }
        for dataset in sources.keys.sorted() where (assignments[dataset] ?? assignments[Self.unit(dataset)])?.contains(name) ?? false { refresh(dataset) }
        handle(.report(WorkerReport(name: name, address: name, serving: held.mapValues(\.token))))
        handle(.tick)
    }

    private static func unit(_ dataset: String) -> String { String(dataset.prefix { $0 != "/" }) }

    private func refresh(_ dataset: String) {
        guard !loading.contains(dataset), let source = sources[dataset] else { return }
        let known = store.sets[dataset]?.ready.token ?? 0
        let version = SimulatedShards.wanted(dataset, store, isImpatient: world.strikes(oneIn: 50)) ?? source.version
        if let held = held[dataset], held.version == version, held.token == known { return }
        loading.insert(dataset)
        let life = life
        world.after(20 + world.below(world.isHostile ? 4_000 : 200)) { [self] in
            guard self.life == life else { return }
            // A lying source has no rows: they do not agree with its own count, and the load fails.
            guard !world.strikes(oneIn: 15) else {
                loading.remove(dataset)
                return
            }
            for master in masters {
                world.send { master.decide(dataset, mark: version, rows: SimulatedSource.rows(version), known: known) { self.decided(dataset, version, life, $0, $1) } }
            }
            // An answer that does not come is waited for no longer than this.
            world.after(1_000) { if self.life == life { self.loading.remove(dataset) } }
        }
    }

    private func decided(_ dataset: String, _ version: Int, _ life: Int, _ decision: ReadyDecision, _ token: Int64) {
        world.send { [self] in
            guard isUp, self.life == life, case .copy(let token) = decision, token >= held[dataset]?.token ?? 0 else { return }
            held[dataset] = Held(version: version, rows: SimulatedSource.rows(version), token: token)
        }
    }

    private func handle(_ event: WorkerSession.Event) { for action in session.handle(event, nowMS: world.nowMS) { perform(action) } }

    private func answer(_ event: WorkerSession.Event) {
        let life = life
        world.send { [self] in if isUp, self.life == life { handle(event) } }
    }

    private func perform(_ action: WorkerSession.Action) {
        let now = world.nowMS
        switch action {
        case .askForLease: world.send { [self] in answer(.leaseGranted(store.grant(3_000), askedMS: now)) }
        case .keepLease(let lease): world.send { [self] in answer(store.keep(lease) ? .leaseKept(askedMS: now) : .leaseEnded) }
        case .write(let report, let lease): world.send { [self] in answer(store.report(report, lease, sentMS: now) ? .reported(report, lease: lease) : .leaseEnded) }
        }
    }
}
