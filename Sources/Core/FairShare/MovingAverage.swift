/// A rate of use, in processors, in which older use counts less and less.
struct MovingAverage: Sendable {
    private let memorySeconds: Double
    private(set) var value: Double = 0

    init(memorySeconds: Double) { self.memorySeconds = memorySeconds }

    /// `usedSeconds` were used during the last `seconds`.
    mutating func add(_ usedSeconds: Double, over seconds: Double) {
        value = (value * memorySeconds + usedSeconds) / (memorySeconds + seconds)
    }
}

/// What one process has done since it was last sampled.
package struct UsageSample: Sendable {
    /// Its CPU time, and the elapsed time of its busy loaders.
    package var cpuSeconds: Double = 0
    /// The elapsed time of its statements on threads.
    package var statementSeconds: Double = 0
    package var backgroundSeconds: Double = 0
    /// It has background jobs that wait or run.
    package var hasJobs: Bool = false

    package init() {}
}
