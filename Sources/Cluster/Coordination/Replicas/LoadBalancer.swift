// Chooses a worker by the statements that one gateway has running at each. Only statements that overlap are spread: one
// that follows another gains nothing at a second worker, which would first have to learn what the first one knows.

public struct LoadBalancer: Sendable {
    private var running: [String: Int] = [:]

    public init() {}

    /// The first of `workers` that is not busy. A worker is busy with more than 1.5 times the statements of the least
    /// busy one. nil only without workers.
    public func choose(among workers: [String]) -> String? {
        let least: Int = workers.lazy.map { running[$0] ?? 0 }.min() ?? 0
        return workers.first { running[$0] ?? 0 <= least + least / 2 }
    }

    public mutating func started(at worker: String) { running[worker, default: 0] += 1 }

    public mutating func finished(at worker: String) {
        running[worker] = running[worker].flatMap { $0 > 1 ? $0 - 1 : nil }
    }
}
