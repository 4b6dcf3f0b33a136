// What the leading master decides of copies: who is to hold each unit's. It has no state of its own that a next leader would miss: all of it
// is told from the store, and told again to whoever leads next.
//
// A tenant is a unit, and each of its datasets one within it. The strategy gives the tenant as many workers as its most copied dataset wants; they
// are put in one order, and a dataset with n copies goes to the first n. So the first worker has them all, and any of them can be joined. Shards of one number are
// such a group too, apart from their tenant.

public struct MasterMachine: Sendable {
    public struct Unit: Sendable, Hashable {
        public var copies: Int
        public var bytes: Int64
        /// Tokens of the READY sets by `tenant/dataset`; datasets without one are not in it.
        public var ready: [String: Int64]
        /// The unit among whose workers this one is placed.
        public var parent: String?
        /// Workers that hold it and all within it, however few copies are wanted: a tenant's home and its standby.
        public var pinned: [String]
        /// Of shards: groups of one family are spread evenly, whatever else their workers hold.
        public var family: String?

        public init(copies: Int, bytes: Int64 = 0, ready: [String: Int64] = [:], parent: String? = nil, pinned: [String] = []) {
            self.parent = parent
            self.pinned = pinned
            self.copies = copies
            self.bytes = bytes
            self.ready = ready
        }
    }

    public enum Event: Sendable {
        case worker(WorkerReport)
        case workerGone(String)
        case unit(String, Unit)
        case unitGone(String)
        /// Who is asked to hold a unit, as the store has it.
        case assigned(String, [String])
    }

    public struct Assignment: Sendable, Hashable {
        public var unit: String
        /// Empty: the unit is gone.
        public var workers: [String]

        public init(unit: String, workers: [String]) {
            self.unit = unit
            self.workers = workers
        }
    }

    private let strategy: any PlacementStrategy
    /// A worker that is away for less is waited for, as long as others serve what it had.
    private let patienceMS: Int64
    private var workers: [String: WorkerReport] = [:]
    private var absent: [String: Int64] = [:]
    private var units: [String: Unit] = [:]
    private(set) public var assigned: [String: [String]] = [:]

    public init(strategy: any PlacementStrategy, patienceMS: Int64) {
        self.strategy = strategy
        self.patienceMS = patienceMS
    }

    public mutating func handle(_ event: Event, nowMS: Int64) {
        switch event {
        case .worker(let report):
            workers[report.name] = report
            absent[report.name] = nil
        case .workerGone(let name):
            if workers.removeValue(forKey: name) != nil { absent[name] = nowMS }
        case .unit(let name, let unit): units[name] = unit
        case .unitGone(let name): units[name] = nil
        case .assigned(let unit, let workers): assigned[unit] = workers.isEmpty ? nil : workers
        }
    }

    /// What has to change in the store. Asked after events, and from time to time for workers that stay away.
    public mutating func decide(nowMS: Int64) -> [Assignment] {
        // A new leader hears of assignments to workers that it never saw: their time away begins now.
        for name in Set(assigned.values.joined()) where workers[name] == nil && absent[name] == nil { absent[name] = nowMS }
        absent = absent.filter { nowMS - $0.value < patienceMS * 4 }
        let candidates = workers.values.filter { !$0.isDraining }.map { PlacementCandidate($0) }
            .sorted { $0.name < $1.name }
        guard !candidates.isEmpty else { return gone() }
        let groups = Dictionary(grouping: units.keys.sorted()) { units[$0]?.parent ?? $0 }
        let wanted = groups.sorted { $0.key < $1.key }.map { name, members in
            let members = members.compactMap { units[$0] }
            return PlacementUnit(name, copies: members.reduce(1) { max($0, $1.copies) }, bytes: members.reduce(0) { $0 + $1.bytes })
        }
        let current = groups.mapValues(holders)
        var placed: [String: [String]] = [:]
        for (family, members) in Dictionary(grouping: wanted, by: { groups[$0.name]?.first.flatMap { units[$0]?.family } }) {
            placed.merge((family.map { EvenShards(family: $0) } ?? strategy).place(members, on: candidates, current: current)) { $1 }
        }
        let zones = Zones(candidates)
        let changes = wanted.flatMap { group in
            let (old, new) = (current[group.name] ?? [], placed[group.name] ?? [])
            let order = zones.interleaved(old.filter(new.contains) + new.filter { !old.contains($0) })
            return assignments(groups[group.name] ?? [], on: order, nowMS)
        }
        return changes + gone()
    }

    private func pinned(_ members: [String]) -> [String] { members.flatMap { units[$0]?.pinned ?? [] }.filter { workers[$0] != nil } }

    /// Who holds any of these units. Those that hold most come first: they are what stays where not all can.
    private func holders(_ members: [String]) -> [String] {
        var weights: [String: (held: Int, served: Int)] = [:]
        for unit in members {
            for worker in assigned[unit] ?? [] {
                weights[worker, default: (0, 0)].held += 1
                if serves(worker, unit) { weights[worker]?.served += 1 }
            }
        }
        let pinned = pinned(members)
        return pinned + weights.sorted { ($1.value.held, $1.value.served, $0.key) < ($0.value.held, $0.value.served, $1.key) }.map(\.key).filter { !pinned.contains($0) }
    }

    /// Old copies of any unit stay until the new ones of all serve: in between no worker might have them together.
    private func assignments(_ members: [String], on order: [String], _ nowMS: Int64) -> [Assignment] {
        let pinned = pinned(members)
        let order = pinned + order.filter { !pinned.contains($0) }
        let plans = members.map { (unit: $0, next: next($0, Array(order.prefix(max(1, pinned.count, units[$0]?.copies ?? 1))), nowMS)) }
        let isWhole = plans.allSatisfy { plan in !plan.next.wanted.isEmpty && plan.next.wanted.allSatisfy { serves($0, plan.unit) } }
        return plans.compactMap { unit, next in
            let leaving = isWhole ? [] : current(unit).filter { workers[$0] != nil }
            let all = next.wanted + (leaving + next.awaited).filter { !next.wanted.contains($0) }
            // Their order means nothing.
            return Set(all) == Set(assigned[unit] ?? []) ? nil : Assignment(unit: unit, workers: all)
        }
    }

    /// Until a dataset is placed, its tenant's workers hold it.
    private func current(_ unit: String) -> [String] { assigned[unit] ?? units[unit]?.parent.flatMap { assigned[$0] } ?? [] }

    private func gone() -> [Assignment] {
        assigned.keys.filter { units[$0] == nil }.sorted().map { Assignment(unit: $0, workers: []) }
    }

    /// Where a unit's copies should be, and the workers that are waited for.
    private func next(_ unit: String, _ target: [String], _ nowMS: Int64) -> (wanted: [String], awaited: [String]) {
        let current = assigned[unit] ?? []
        // A worker that is away for a moment keeps its place: what it holds is mapped again when it is back.
        let awaited = current.filter { name in absent[name].map { nowMS - $0 < patienceMS } ?? false }
        guard current.contains(where: { serves($0, unit) }) else { return (target, awaited) }
        // The first has to have everything at once.
        let needed = pinned([units[unit]?.parent ?? unit]) + target.prefix(1)
        let newcomers = target.filter { !current.contains($0) && !needed.contains($0) }.prefix(awaited.count)
        return (target.filter { !newcomers.contains($0) }, awaited)
    }

    /// Whether a worker has every READY set of a unit, at its newest.
    func serves(_ worker: String, _ unit: String) -> Bool {
        guard let report = workers[worker], let unit = units[unit] else { return false }
        return unit.ready.allSatisfy { report.serving[$0.key] == $0.value }
    }
}
