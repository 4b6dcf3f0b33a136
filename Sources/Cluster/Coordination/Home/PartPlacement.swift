// Where the leader wants the homes of parts. It only states a wish: the workers change the records (`HomeState`).
//
//   tasks       always have a wanted worker. Those of one source are spread evenly, and stay where they can
//   databases   have one until they are first opened, and during a move. A move ends a database's transactions, so
//               none is started to even out the load
//
// Everything here is read from the store, so a new leader continues where the last one stopped.

public struct PartPlacement: Sendable {
    public enum Change: Sendable, Hashable {
        /// nil withdraws the wish.
        case want(HomeID, String?)
        /// Delete the record of a dropped part.
        case forget(HomeID)
    }

    /// As a wanted worker: the leader is to choose one.
    public static let anyWorker = "*"
    /// A dropped part's record outlives any write that was under way when it was dropped.
    public static let droppedKeptMS: Int64 = 600_000

    public var parts: [HomeID: HomeRecord] = [:]
    public var wanted: [HomeID: String] = [:]
    private var droppedSinceMS: [HomeID: Int64] = [:]

    public init() {}

    /// `homes`: the tenants' own. `workers`: those whose lease lives.
    public mutating func decide(homes: [String: HomeRecord], workers: [String: WorkerReport], nowMS: Int64) -> [Change]
    {
        let live = parts.filter { !$0.value.isDropped }
        let candidates = Set(workers.values.filter { !$0.isDraining }.map(\.name))
        var next = wanted.filter { live[$0.key] != nil }
        if !candidates.isEmpty {
            placeTasks(live.filter { $0.key.part?.kind == .task }, on: candidates, workers, &next)
            placeDatabases(live.filter { $0.key.part?.kind == .database }, on: candidates, homes, &next)
        }
        let changed = Set(next.keys).union(wanted.keys).filter { next[$0] != wanted[$0] }
        return changed.sorted().map { .want($0, next[$0]) } + forgotten(workers, nowMS).map { .forget($0) }
    }

    private func placeTasks(
        _ tasks: [HomeID: HomeRecord], on candidates: Set<String>, _ workers: [String: WorkerReport],
        _ next: inout [HomeID: String]
    ) {
        // A task whose copies are all away cannot move, and must not make others move.
        let movable = tasks.filter { $1.primary == nil || $1.workers.contains { workers[$0] != nil } }
        let families = Dictionary(grouping: movable.keys.sorted()) { "\($0.tenant)/\($0.part?.id ?? "")" }
        for (family, members) in families {
            var current: [String: [String]] = [:]
            for task in members {
                let preferred = [wanted[task]].compactMap(\.self) + (movable[task]?.workers ?? [])
                current[task.hashKey] = preferred.filter(candidates.contains)
            }
            let units = members.map { PlacementUnit($0.hashKey, copies: 1) }
            let placed = EvenShards(family: family)
                .place(units, on: candidates.sorted().map { PlacementCandidate($0) }, current: current)
            for task in members { next[task] = placed[task.hashKey]?.first }
        }
    }

    private func placeDatabases(
        _ databases: [HomeID: HomeRecord], on candidates: Set<String>, _ homes: [String: HomeRecord],
        _ next: inout [HomeID: String]
    ) {
        var location: [HomeID: String] = [:]
        for (tenant, record) in homes { location[HomeID(tenant)] = record.primary?.worker }
        var unplaced: [HomeID] = []
        for (home, record) in databases {
            if let worker = next[home], candidates.contains(worker), worker != record.primary?.worker {
                location[home] = worker
            } else if record.primary == nil || next[home] == Self.anyWorker {
                unplaced.append(home)
            } else {
                // It has arrived, or its destination is gone.
                (location[home], next[home]) = (record.primary?.worker, nil)
            }
        }
        for home in unplaced.sorted() {
            let present = databases[home]?.primary?.worker
            // The fewest of the tenant's databases; then no move; then the fewest of all tenants'.
            func load(_ worker: String) -> (Int, Int, Int, String) {
                let here = location.filter { $0.value == worker }.keys
                return (here.count { $0.tenant == home.tenant }, worker == present ? 0 : 1, here.count, worker)
            }
            let chosen = candidates.min { load($0) < load($1) }
            (location[home], next[home]) = (chosen, chosen == present ? nil : chosen)
        }
    }

    /// Dropped parts whose copies are known to be gone. A worker that is away needs the record to delete its own.
    private mutating func forgotten(_ workers: [String: WorkerReport], _ nowMS: Int64) -> [HomeID] {
        let dropped = parts.filter(\.value.isDropped)
        droppedSinceMS = Dictionary(uniqueKeysWithValues: dropped.keys.map { ($0, droppedSinceMS[$0] ?? nowMS) })
        return dropped.filter { home, record in
            nowMS - droppedSinceMS[home, default: nowMS] >= Self.droppedKeptMS
                && record.workers.allSatisfy { workers[$0] != nil }
                && workers.values.allSatisfy { $0.copy(of: home) == nil }
        }.keys.sorted()
    }
}
