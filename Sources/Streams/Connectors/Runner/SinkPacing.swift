internal import Base
internal import Catalog

/// When a sink may write next: its retry policy, circuit breaker and rate limit. Each is off unless an option of the
/// sink names it. No I/O; times are monotonic nanoseconds.
package struct SinkPacing: Sendable {
    static let options = [
        "retry_attempts", "retry_initial", "retry_max", "breaker_failures", "breaker_cooldown", "max_rows_per_second",
    ]
    /// A limited sink writes the rows of so long a time at once, and may make up for a delay as long.
    private static let burstMS = 100

    private var retry: RetryPolicy?
    private var breaker: CircuitBreaker?
    private var rowsPerSecond: Double?
    private var failures = 0
    private var retryNanos: UInt64 = 0
    private var writeNanos: UInt64 = 0
    /// `retry_attempts` are used up.
    package private(set) var hasGivenUp = false

    package init() {}

    /// Retries without end, never more than so long apart.
    package init(retryMSMax: Int) {
        retry = RetryPolicy()
        retry?.longestMS = retryMSMax
    }

    /// The options mean what they do for a source.
    init(_ given: [SpecOption], subject: String) throws(LeibrixError) {
        var reader = try OptionReader(given, subject: subject, code: .streamConfiguration)
        let settings = try RunnerSettings.take(from: &reader)
        if given.contains(where: { $0.name.lowercased().hasPrefix("retry_") }) { retry = settings.retry }
        if given.contains(where: { $0.name.lowercased().hasPrefix("breaker_") }) {
            breaker = CircuitBreaker(failuresMax: settings.breakerFailures, pauseMS: settings.breakerMS)
        }
        rowsPerSecond = settings.rowsPerSecondMax
    }

    /// Without one the caller's own backoff applies.
    package var hasRetryPolicy: Bool { retry != nil }
    package var hasRateLimit: Bool { rowsPerSecond != nil }
    package var isBreakerOpen: Bool { breaker?.isOpen ?? false }

    package mutating func mayWrite(now: UInt64) -> Bool {
        !hasGivenUp && now >= max(retryNanos, writeNanos) && breaker?.wait(now: now) ?? 0 == 0
    }

    /// Rows for one write of a sink that commits at this interval; nil for any number.
    package func rowsMax(intervalMS: Int) -> Int? {
        rowsPerSecond.map { max(1, Int($0 * Double(max(intervalMS, Self.burstMS)) / 1_000)) }
    }

    /// The rows of an epoch are written together, so a write may exceed `rowsMax`: the pause after it is longer.
    package mutating func wrote(rows: Int, now: UInt64) {
        succeeded()
        guard let rowsPerSecond else { return }
        let credit = min(now, UInt64(Self.burstMS) * 1_000_000)
        writeNanos = max(writeNanos, now - credit) + UInt64(Double(rows) / rowsPerSecond * 1e9)
    }

    /// Also after RESUME.
    package mutating func succeeded() {
        (failures, retryNanos, hasGivenUp) = (0, 0, false)
        breaker?.succeeded()
    }

    /// `chance` is from 0 to 1.
    package mutating func failed(now: UInt64, chance: Double) {
        failures += 1
        breaker?.failed(now: now)
        guard let retry else { return }
        guard let waitMS = retry.waitMS(failures, chance: chance) else {
            hasGivenUp = true
            return
        }
        retryNanos = now + UInt64(waitMS) * 1_000_000
    }
}
