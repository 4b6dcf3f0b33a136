internal import Backoff

/// When a shape's statements run or are planned again with acceleration, so that no client waits for what they teach.
struct LearningSchedule: Sendable {
    /// One is waiting or running.
    private var isBusy: Bool = false
    /// Since the last run that left nothing to build.
    private var warmUps: Int = 0
    private var pausedRuns: Int = 0
    /// The plain runs since the last report, and what planning that one cost.
    private var unreported: (runs: Int, nanos: Int) = (0, 0)
    private var reportNanos: Int = 0
    /// The latest runs that have all left something to build, and what the last such run took.
    private(set) var coldRuns: Int = 0
    private(set) var coldNanos: Int?
    /// Twice what the last warm-up had taken when the funds ran out, so that a step that long can end.
    private var neededNanos: Int = 0

    /// The estimate of the warm-up that follows this run, if one does. They become rare if they do not help, as when
    /// what they build is evicted.
    mutating func ranAccelerated(isCold: Bool, nanos: Int) -> Int? {
        coldRuns = isCold ? coldRuns + 1 : 0
        if isCold { coldNanos = nanos } else { (warmUps, pausedRuns) = (0, 0) }
        guard isCold, !isBusy else { return nil }
        guard pausedRuns == 0 else {
            pausedRuns -= 1
            return nil
        }
        (isBusy, warmUps) = (true, warmUps + 1)
        let surplus = warmUps - CheckLimits.eagerWarmUps
        pausedRuns = surplus < 0 ? 0 : Backoff(CheckLimits.warmUpPauseRuns).wait(doublings: surplus)
        return max(nanos, neededNanos)
    }

    /// The runs whose demand is to be reported now, if any.
    mutating func ranPlain(nanos: Int) -> Int? {
        unreported = (unreported.runs + 1, unreported.nanos + nanos)
        guard !isBusy, unreported.nanos >= reportNanos * CheckLimits.plainNanosPerReportNano else { return nil }
        defer { (isBusy, unreported) = (true, (0, 0)) }
        return min(unreported.runs, CheckLimits.reportedRunsMax)
    }

    mutating func warmUpEnded(overdrawnAtNanos nanos: Int?) { (isBusy, neededNanos) = (false, 2 * (nanos ?? 0)) }

    mutating func reportEnded(nanos: Int) { (isBusy, reportNanos) = (false, nanos) }
}
