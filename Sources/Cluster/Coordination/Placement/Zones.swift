/// Keeps the copies of one thing in different zones. A worker without a zone is a zone of its own.
struct Zones {
    private let zones: [String: String]
    private let count: Int

    init(_ workers: [PlacementCandidate]) {
        let zones = Dictionary(workers.compactMap { worker in worker.zone.map { (worker.name, $0) } }) { $1 }
        self.zones = zones
        count = Set(zones.values).count + workers.count - zones.count
    }

    /// How many of `others` are in this worker's zone.
    func neighbours(of worker: String, among others: some Sequence<String>) -> Int {
        guard let zone = zones[worker] else { return 0 }
        return others.count { zones[$0] == zone }
    }

    /// The first worker of each zone, then the second of each, and so on; otherwise in the given order.
    func interleaved(_ workers: [String]) -> [String] {
        guard !zones.isEmpty else { return workers }
        let ranks = workers.indices.map { (neighbours(of: workers[$0], among: workers[..<$0]), $0) }
        return ranks.sorted(by: <).map { workers[$0.1] }
    }

    /// The copies that can stay, leaving room for one in each zone that has none.
    func keeping(_ current: [String], copies: Int) -> [String] {
        var kept = Array(interleaved(current).prefix(copies))
        guard !zones.isEmpty else { return kept }
        let used = kept.indices.count { neighbours(of: kept[$0], among: kept[..<$0]) == 0 }
        let excess = kept.count + min(copies, count) - used - copies
        if excess > 0 { kept.removeLast(excess) }
        return kept
    }

    /// Whether the copies are spread as well after a move as before.
    func allowsMove(from giver: String, to taker: String, among holders: [String]) -> Bool {
        let others = holders.filter { $0 != giver }
        return neighbours(of: taker, among: others) <= neighbours(of: giver, among: others)
    }
}
