// Protects one catalog's source from fallback: a limit of statements at a time, a token bucket that holds one second's
// statements, and a circuit breaker. After so many failures in a row the breaker opens; when its pause is over, one
// statement probes the source, and closes the breaker or opens it again.
internal import Catalog

struct SourceGate {
    enum Decision: Equatable {
        case admitted
        /// The option whose limit is reached.
        case busy(String)
        case open
    }

    enum Outcome { case answered, unavailable, unknown }

    static let pauseMS: Int64 = 5_000

    private var running = 0
    /// Thousandths of statements that were taken from the bucket, as of `spentAtMS`.
    private var spent: Int64 = 0
    private var spentAtMS: Int64 = 0
    private var failures = 0
    private var openUntilMS: Int64 = 0

    mutating func enter(_ limits: FallbackLimits, nowMS: Int64) -> Decision {
        if limits.failures > 0, failures >= limits.failures, nowMS < openUntilMS || running > 0 { return .open }
        guard running < limits.concurrency else { return .busy("fallback_concurrency") }
        if limits.rate > 0 {
            spent = max(0, spent - max(0, nowMS - spentAtMS) * Int64(limits.rate))
            spentAtMS = nowMS
            guard spent + 1_000 <= Int64(limits.rate) * 1_000 else { return .busy("fallback_rate") }
            spent += 1_000
        }
        running += 1
        return .admitted
    }

    /// One that has only asked for the source's columns does not count against the rate.
    mutating func leave(_ outcome: Outcome, readRows: Bool, nowMS: Int64) {
        running -= 1
        if !readRows { spent = max(0, spent - 1_000) }
        if outcome == .unavailable {
            failures += 1
            openUntilMS = nowMS + Self.pauseMS
        } else if outcome == .answered, readRows {
            closeBreaker()
        }
    }

    mutating func closeBreaker() { failures = 0 }
}
