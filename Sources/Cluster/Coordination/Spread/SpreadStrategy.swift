// Where the periods of a spread dataset belong. Dashboards read ranges of periods, and recent ones most, so equal
// totals are not enough: every range has to be divided evenly too. That is why periods are not units of `LeastLoaded`,
// which would hand a new worker one block of them.

public enum SpreadStrategy: String, Sendable, CaseIterable {
    /// Equally many periods for each worker, dealt in turn.
    case roundRobin = "round-robin"
    /// Rendezvous hashing: the result depends on the workers alone, not on their history.
    case hash
    /// Rows in proportion to each worker's memory.
    case capacity

    /// The workers of each period, the one to ask first in front. Copies in `current` stay, except for those that a
    /// worker with less than its share takes. O(periods × workers).
    ///
    /// - Parameters:
    ///   - rows: by period, all above zero.
    ///   - name: of the dataset, so that small datasets do not all begin at one worker.
    public func place(
        _ rows: [Int64: Int64], of name: String, copies: Int, on workers: [PlacementCandidate],
        current: [Int64: [String]]
    ) -> [Int64: [String]] {
        guard !rows.isEmpty, !workers.isEmpty else { return [:] }
        var deal = PeriodDeal(rows, of: name, copies: copies, on: workers, byCapacity: self == .capacity)
        if self == .hash {
            deal.hash()
        } else {
            deal.keep(current)
            deal.fill()
            deal.balance()
        }
        return deal.finish()
    }
}

/// One run of a strategy. Periods and workers are indexes, the periods in the order of time.
private struct PeriodDeal {
    /// A worker takes periods from others once it lacks this part of its share. Growth and retention stay below it.
    private static let tolerance: Double = 0.1
    private static let epsilon: Double = 1e-6

    private let name: String
    private let periods: [Int64]
    private let weights: [Double]
    private let total: Double
    private let workers: [String]
    private let indexes: [String: Int]
    private let zones: Zones
    private let copies: Int
    private var targets: [Double]
    private var loads: [Double]
    private var holders: [[Int]]

    init(_ rows: [Int64: Int64], of name: String, copies: Int, on candidates: [PlacementCandidate], byCapacity: Bool) {
        let ranked = candidates.sorted { ConsistentHash.weight(name, $0.name) > ConsistentHash.weight(name, $1.name) }
        self.name = name
        self.copies = max(1, min(copies, ranked.count))
        periods = rows.keys.sorted()
        weights = periods.map { byCapacity ? Double(rows[$0] ?? 1) : 1 }
        total = weights.reduce(0, +)
        workers = ranked.map(\.name)
        indexes = Dictionary(zip(ranked.map(\.name), 0...)) { first, _ in first }
        zones = Zones(candidates)
        loads = ranked.map { _ in 0 }
        targets = loads
        holders = periods.map { _ in [] }
        // No worker holds a period twice, so what a large one cannot take goes to the smaller ones.
        let sizes = ranked.map { byCapacity ? Double(max($0.capacityBytes, 1)) : 1 }
        var (left, sizeLeft) = (total * Double(self.copies), sizes.reduce(0, +))
        for worker in sizes.indices.sorted(by: { sizes[$0] > sizes[$1] }) {
            targets[worker] = min(total, left * sizes[worker] / sizeLeft)
            left -= targets[worker]
            sizeLeft -= sizes[worker]
        }
    }

    private func hash(_ period: Int, _ worker: Int) -> UInt64 {
        ConsistentHash.weight("\(name)/\(periods[period])", workers[worker])
    }

    private mutating func add(_ period: Int, to worker: Int) {
        holders[period].append(worker)
        loads[worker] += weights[period]
    }

    mutating func hash() {
        for period in periods.indices {
            let ranked = workers.indices.map { (hash(period, $0), $0) }.sorted { $0 > $1 }
            let chosen = zones.interleaved(ranked.map { workers[$0.1] }).prefix(copies)
            for worker in chosen.compactMap({ indexes[$0] }) { add(period, to: worker) }
        }
    }

    mutating func keep(_ current: [Int64: [String]]) {
        for period in periods.indices {
            let staying = zones.keeping((current[periods[period]] ?? []).filter { indexes[$0] != nil }, copies: copies)
            for worker in staying.compactMap({ indexes[$0] }) { add(period, to: worker) }
        }
    }

    /// Missing copies go to the emptiest worker. Among equals a period's first copy goes to the one whose turn it is,
    /// and the others by hash: with fixed pairs, one survivor would get all the work of a lost worker.
    mutating func fill() {
        var lastHeld = workers.map { _ in UInt64(0) }
        for period in periods.indices {
            while holders[period].count < copies {
                let ranks = workers.indices.filter { !holders[period].contains($0) }.map { worker in
                    let turn = holders[period].isEmpty ? lastHeld[worker] : hash(period, worker)
                    let neighbours = zones.neighbours(of: workers[worker], among: holders[period].map { workers[$0] })
                    return (neighbours, fullness(loads[worker] + weights[period], worker), turn, worker)
                }
                guard let next = ranks.min(by: <) else { break }
                add(period, to: next.3)
            }
            for worker in holders[period] { lastHeld[worker] = UInt64(period + 1) }
        }
    }

    /// Rounded, so that equal shares compare as equal.
    private func fullness(_ load: Double, _ worker: Int) -> Double { (load / targets[worker] * 1e9).rounded() }

    mutating func balance() {
        let meanWeight = total / Double(periods.count)
        let takers = workers.indices.filter {
            targets[$0] - loads[$0] + Self.epsilon >= max(meanWeight, targets[$0] * Self.tolerance)
        }
        for taker in takers {
            for isPaced in [true, true, false] { take(by: taker, isPaced: isPaced) }
        }
    }

    /// One pass from the newest period to the oldest. When paced, the taker and each giver move an equal part of every
    /// stretch of time, as in Bresenham's line: each earns credit with the periods that it passes.
    private mutating func take(by taker: Int, isPaced: Bool) {
        guard loads[taker] < total else { return }
        let rate = (targets[taker] - loads[taker]) / (total - loads[taker])
        let givingRates = workers.indices.map { max(0, loads[$0] - targets[$0]) / max(loads[$0], 1) }
        var (credit, owed) = (0.0, workers.map { _ in 0.0 })
        for period in periods.indices.reversed() where !holders[period].contains(taker) {
            let (weight, deficit) = (weights[period], targets[taker] - loads[taker])
            credit += weight * rate
            for giver in holders[period] { owed[giver] += weight * givingRates[giver] }
            guard deficit >= weight / 2, !isPaced || credit >= weight / 2 else { continue }
            let givers = holders[period].filter { giver in
                let names = holders[period].map { workers[$0] }
                guard zones.allowsMove(from: workers[giver], to: workers[taker], among: names) else { return false }
                let surplus = loads[giver] - targets[giver]
                let isFairer = surplus > Self.epsilon && surplus + deficit > weight * (1 + Self.epsilon)
                return isFairer && (!isPaced || owed[giver] > 0)
            }
            guard let giver = givers.max(by: { (owed[$0], $0) < (owed[$1], $1) }) else { continue }
            holders[period].removeAll { $0 == giver }
            loads[giver] -= weight
            add(period, to: taker)
            credit -= weight
            owed[giver] -= weight
        }
    }

    /// Orders each period's workers so that first copies, which answer, are spread as evenly as all copies.
    func finish() -> [Int64: [String]] {
        var firsts = workers.map { _ in 0.0 }
        var placed: [Int64: [String]] = [:]
        for (period, weight) in weights.enumerated() {
            let ranked = holders[period].map { (fullness(firsts[$0] + weight, $0), $0) }.sorted(by: <)
            firsts[ranked[0].1] += weight
            placed[periods[period]] = ranked.map { workers[$0.1] }
        }
        return placed
    }
}
