// At most one refresh of a dataset runs. Whoever asks for one while it runs shares the next: what a caller waits for began
// after the caller asked.
internal import Backoff
internal import Base

struct RefreshLane: Sendable {
    typealias Waiter = @Sendable (Result<Void, LeibrixError>) -> Void

    private enum State: Sendable {
        case idle
        case running(next: Bool, isForced: Bool)
    }

    private var state = State.idle
    private var current: [Waiter] = []
    private var next: [Waiter] = []
    /// The refresh that runs is forced, or the next one is.
    private(set) var hasForced: Bool = false

    var isRunning: Bool {
        if case .running = state { return true }
        return false
    }

    /// Asks for a refresh that begins from now on; true when the caller must start it.
    mutating func request(isForced: Bool, waiter: Waiter?) -> Bool {
        hasForced = hasForced || isForced
        switch state {
        case .idle:
            state = .running(next: false, isForced: false)
            if let waiter { current.append(waiter) }
            return true
        case .running(_, let wasForced):
            state = .running(next: true, isForced: isForced || wasForced)
            if let waiter { next.append(waiter) }
            return false
        }
    }

    /// Waits for what is running; false when nothing is.
    mutating func join(_ waiter: @escaping Waiter) -> Bool {
        guard isRunning else { return false }
        current.append(waiter)
        return true
    }

    /// Everybody who waits, for what runs or for what would have come after it.
    mutating func abandoned() -> [Waiter] {
        defer { self = RefreshLane() }
        return current + next
    }

    /// The running refresh ended: whom to tell, and whether the next must be started now.
    mutating func finished() -> (waiters: [Waiter], startsNext: Bool, isForced: Bool) {
        guard case .running(let startsNext, let isForced) = state else { return ([], false, false) }
        let done = current
        current = next
        (next, hasForced) = ([], isForced)
        state = startsNext ? .running(next: false, isForced: false) : .idle
        return (done, startsNext, isForced)
    }
}

/// When a source is asked again: after its period, or after a failure later and later.
struct PollSchedule: Sendable {
    var periodMS: Int64?
    private(set) var dueMS: Int64
    private(set) var failures = 0

    init(periodMS: Int64?, nowMS: Int64) {
        self.periodMS = periodMS
        dueMS = nowMS + (periodMS ?? 0)
    }

    /// nil if it is not polled again.
    var nextPollMS: Int64? { periodMS != nil || failures > 0 ? dueMS : nil }

    mutating func advance(to timeMS: Int64) { dueMS = min(dueMS, timeMS) }

    /// A dataset without a period is polled again only while it failed.
    func isDue(_ nowMS: Int64) -> Bool { nowMS >= dueMS && (periodMS != nil || failures > 0) }

    /// Whether it may as well be asked now, with others of its source.
    func isNearlyDue(_ nowMS: Int64, isOfPostgres: Bool = false) -> Bool {
        let divisor: Int64 = isOfPostgres ? DatasetLimits.postgresEarlyPollDivisor : DatasetLimits.earlyPollDivisor
        return failures == 0 && isDue(nowMS + (periodMS ?? 0) / divisor)
    }

    mutating func succeeded(_ nowMS: Int64) {
        failures = 0
        dueMS = nowMS + (periodMS ?? 0)
    }

    /// `jitter` from 0 to 1 spreads datasets of one source over half the wait. The wait stops growing near the period,
    /// so that a source is read soon after it is back. After a load that took `loadMS` to fail, it grows further.
    mutating func failed(_ nowMS: Int64, jitter: Double, loadMS: Int64 = 0) {
        let polledMS: Int64 = max(
            periodMS ?? .max, DatasetLimits.polledBackoffMS, loadMS * Int64(DatasetLimits.rereadPause))
        let backoff = Backoff(DatasetLimits.backoffFirstMS...min(polledMS, DatasetLimits.backoffMaxMS))
        dueMS = nowMS + backoff.wait(doublings: failures, jitter: jitter)
        failures += 1
    }
}
