internal import DuckDBKit

/// When a statement tries its generic plan, by the CPU time of that and of plans for its values. No I/O and no clock.
package struct GenericTrial: Sendable {
    /// A statement that comes less often pays for no further plan.
    private static let customRunsMin: Int = 3
    /// The first tries fail while they earn the indexes that they need.
    private static let freeLosses: Int = 8
    private static let lossesMax: Int = 16
    /// The pause after the first loss that counts. Each further one doubles it.
    private static let pausedRunsMin: Int = 8
    private static let pausedRunsMax: Int = pausedRunsMin << (lossesMax - freeLosses - 1)

    private var pausedRuns: Int = customRunsMin
    private var losses: Int = 0
    /// It follows a fall at once and a rise slowly, since one run may have built an index.
    private var customNanos: Int?

    package init() {}

    package var isDue: Bool { pausedRuns == 0 }

    package mutating func ranCustom(nanos: Int) {
        customNanos = customNanos.map { min(nanos, $0 + $0 / 8) } ?? nanos
        pausedRuns = max(pausedRuns - 1, 0)
        checkBounds()
    }

    /// `nanos` is nil if it gave no answer.
    package mutating func ranGeneric(nanos: Int?) {
        InvariantWatch.holds(isDue, "a generic plan is tried only when it is due")
        // The time of a plan for the values lacks what it does after its first rows.
        let hasWon: Bool = nanos.map { $0 - $0 / 4 <= customNanos ?? 0 } ?? false
        losses = hasWon ? max(losses - 1, 0) : min(losses + 1, Self.lossesMax)
        if !hasWon, losses > Self.freeLosses { pausedRuns = Self.pausedRunsMin << (losses - Self.freeLosses - 1) }
        checkBounds()
    }

    /// Its tables may grow, so this is not for ever.
    package mutating func foundUnsuitable() { pausedRuns = Self.pausedRunsMax }

    private mutating func checkBounds() {
        let isInBounds: Bool =
            losses >= 0 && losses <= Self.lossesMax && pausedRuns >= 0 && pausedRuns <= Self.pausedRunsMax
        if !InvariantWatch.holds(isInBounds, "the losses and the pause of a generic plan are within their bounds") {
            self = GenericTrial()
        }
    }
}
