// Which of two plans a shape runs with, by their measured CPU times.
//
//   accelerated ── a warm run and the one before it were clearly slower than a plain rerun ──> plain
//   accelerated <── after some runs, twice as many each time; or at once if one was clearly slower ── plain
//   accelerated <── a new rollup would serve it ── plain

package enum ShapePlan: Sendable, Equatable {
    case accelerated
    case plain(nanos: Int, acceleratedNanos: Int)
    /// An accelerated answer was wrong, or the reference mode could not tell.
    case distrusted
    /// Neither the accelerated plan nor the plain one can be trusted.
    case reference

    package var followsMismatch: Bool { self == .distrusted || self == .reference }

    /// Why it is not accelerated.
    package var reason: String? {
        switch self {
        case .accelerated: nil
        case .plain(let nanos, let acceleratedNanos):
            "the plain plan of its shape took \(nanos / 1_000) µs of CPU, the accelerated one \(acceleratedNanos / 1_000)"
        case .distrusted: "an accelerated answer of its shape differed from the plain one"
        case .reference: "its shape runs in the reference mode, since accelerated and plain answers differed from that"
        }
    }
}

struct PlanChoice: Sendable {
    private(set) var plan: ShapePlan = .accelerated
    /// With this plan, since it was chosen.
    private var runs: Int = 0
    private var measuredRun: Int = CheckLimits.firstWarmRun
    private var plainRunsMax: Int = CheckLimits.plainRuns.lowerBound
    private var lastNanos: Int = 0
    /// What acceleration cost when it was last measured, and kept.
    private var keptAtNanos: Int?

    private static func isClearlyMore(_ nanos: Int, than other: Int) -> Bool {
        nanos > other + other / 5 + CheckLimits.marginNanos
    }

    var measuresNextRun: Bool { plan == .accelerated && runs + 1 >= measuredRun }

    /// Returns the cost to compare with the plain plan's, if that should be measured now.
    /// `isCold`: it has left work to a warm-up.
    mutating func ranAccelerated(nanos: Int, isCold: Bool) -> Int? {
        guard plan == .accelerated else { return nil }
        // One run may have paid for a new epoch or index.
        let (isDue, warmNanos) = (measuresNextRun, min(nanos, lastNanos))
        (runs, lastNanos) = (runs + 1, nanos)
        if let keptAtNanos, Self.isClearlyMore(warmNanos, than: 2 * keptAtNanos) { measuredRun = runs }
        guard isDue, !isCold || runs >= measuredRun + CheckLimits.coldRunsMax else { return nil }
        if Self.isClearlyMore(warmNanos, than: 0) { return warmNanos }
        measured(plainNanos: 0, acceleratedNanos: warmNanos)
        return nil
    }

    mutating func measured(plainNanos: Int, acceleratedNanos: Int) {
        guard plan == .accelerated else { return }
        if Self.isClearlyMore(acceleratedNanos, than: plainNanos) {
            (plan, runs) = (.plain(nanos: plainNanos, acceleratedNanos: acceleratedNanos), 0)
        } else {
            measuredRun = runs + min(3 * runs, CheckLimits.measureIntervalMax)
            (keptAtNanos, plainRunsMax) = (acceleratedNanos, CheckLimits.plainRuns.lowerBound)
        }
    }

    /// `nanos` is nil if it failed. Returns whether the choice was wrong for this run.
    mutating func ranPlain(nanos: Int?) -> Bool {
        guard case .plain(_, let acceleratedNanos) = plan else { return false }
        runs += 1
        let wasWrong = nanos.map { Self.isClearlyMore($0, than: acceleratedNanos) } ?? true
        if wasWrong || runs >= plainRunsMax { retryAcceleration() }
        return wasWrong
    }

    mutating func retryAcceleration() {
        guard plan != .accelerated else { return }
        let nextRunsMax = min(2 * plainRunsMax, CheckLimits.plainRuns.upperBound)
        self = PlanChoice()
        plainRunsMax = nextRunsMax
    }
}
