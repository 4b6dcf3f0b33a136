// Bounds the loads that run at once on a machine. The owner with the fewest running loads goes first, and among equals
// the one that has waited longest.
//
// A load may take hours, or hang on its source, and cannot be interrupted for another. So it keeps its slot only for a
// while, and then counts against a wider limit. Even that is lifted for an owner that has waited long without any load.

package struct LoadTurns<Owner: Hashable & Sendable>: Sendable {
    private struct Load: Sendable {
        let ticket: Int
        let owner: Owner
        /// When it began to wait, or to run.
        var sinceMS: Int64
    }

    private static var slotMS: Int64 { 10_000 }
    private static var loadsPerSlotMax: Int { 4 }
    private static var overdueMS: Int64 { 60_000 }

    private var waiting: [Load] = []
    private var running: [Load] = []
    private var lastTicket: Int = 0

    package init() {}

    package var counts: (running: Int, waiting: Int) { (running.count, waiting.count) }

    /// Returns the load's ticket. It runs once `start` has returned that.
    package mutating func request(for owner: Owner, atMS now: Int64) -> Int {
        lastTicket += 1
        waiting.append(Load(ticket: lastTicket, owner: owner, sinceMS: now))
        return lastTicket
    }

    package mutating func end(_ ticket: Int, of owner: Owner) {
        running.removeAll { $0.ticket == ticket && $0.owner == owner }
    }

    /// For an owner that is gone. Returns the tickets that were still waiting.
    package mutating func remove(_ owner: Owner) -> [Int] {
        running.removeAll { $0.owner == owner }
        defer { waiting.removeAll { $0.owner == owner } }
        return waiting.filter { $0.owner == owner }.map(\.ticket)
    }

    /// Returns the tickets of the loads that may begin now.
    package mutating func start(slots: Int, atMS now: Int64) -> [Int] {
        var started: [Int] = []
        while running.count(where: { now - $0.sinceMS < Self.slotMS }) < slots, let next = next(slots: slots, now) {
            var load: Load = waiting.remove(at: next)
            load.sinceMS = now
            running.append(load)
            started.append(load.ticket)
        }
        return started
    }

    private func next(slots: Int, _ now: Int64) -> Int? {
        var held: [Owner: Int] = [:]
        for load in running { held[load.owner, default: 0] += 1 }
        func rank(_ index: Int) -> (Int, Int) { (held[waiting[index].owner, default: 0], index) }
        guard let first = waiting.indices.min(by: { rank($0) < rank($1) }) else { return nil }
        let isOverdue: Bool = held[waiting[first].owner] == nil && now - waiting[first].sinceMS >= Self.overdueMS
        return running.count < slots * Self.loadsPerSlotMax || isOverdue ? first : nil
    }
}
