// Chooses the least busy worker from what one gateway has sent: the statements that are running, then the recent work.
// A preferred worker, whose caches probably have the statement, wins as long as it is not much busier than the others.

public struct LoadBalancer: Sendable {
    private struct Load {
        var running: Int = 0
        /// In statements of the mean duration. Decays.
        var work: Double = 0
    }

    /// How much more work the preferred worker may have done: a factor, and a number of statements.
    private static let tolerance: (factor: Double, slack: Double) = (1.15, 2)
    /// What one statement may count for: a cold query must not keep its worker idle for long.
    private static let weights: ClosedRange<Double> = 0.1...16
    private static let decayInterval: Int = 32
    private static let decay: Double = 0.8

    private var loads: [String: Load] = [:]
    private var meanNanos: Double = 0
    private var untilDecay: Int = decayInterval

    public init() {}

    /// The index of the worker to use. `workers` is not empty.
    public func choose(among workers: [String], preferring preferred: Int?) -> Int {
        let all = workers.map { loads[$0] ?? Load() }
        let best = all.indices.min { (all[$0].running, all[$0].work) < (all[$1].running, all[$1].work) } ?? 0
        guard let preferred else { return best }
        let (own, least) = (all[preferred], all[best])
        let workMax = least.work * Self.tolerance.factor + Self.tolerance.slack
        return own.running <= least.running + least.running / 2 && own.work <= workMax ? preferred : best
    }

    public mutating func started(at worker: String) { loads[worker, default: Load()].running += 1 }

    /// `nanos` is nil for a statement that had no choice of workers. Its worker is busy only while it runs.
    public mutating func finished(at worker: String, nanos: UInt64?) {
        loads[worker]?.running -= 1
        guard let nanos = nanos.map({ Double($0) }) else { return }
        if meanNanos == 0 { meanNanos = max(nanos, 1) }
        let weight = min(max(nanos / meanNanos, Self.weights.lowerBound), Self.weights.upperBound)
        meanNanos += (weight - 1) * meanNanos / 16
        loads[worker]?.work += weight
        untilDecay -= 1
        guard untilDecay == 0 else { return }
        untilDecay = Self.decayInterval
        loads = loads.compactMapValues { load in
            load.running == 0 && load.work < 0.1 ? nil : Load(running: load.running, work: load.work * Self.decay)
        }
    }
}
