internal import Base
internal import Platform

/// Which requests are sent again, and when: exponential backoff with full jitter, as AWS asks of S3's clients.
struct S3Retries {
    private static let attemptsMax = 7
    private static let firstPauseMS = 50
    /// No attempt begins later than this, so one that has timed out is not repeated.
    private static let totalNanos: UInt64 = 20_000_000_000
    private static let reportNanos: UInt64 = 10_000_000_000

    private let begunNanos = Clock.system.monotonicNanos()
    private let outageWaitMS: Int
    private var attempts = 1
    private var reportDueNanos: UInt64 = 1_000_000_000

    /// Beyond the usual attempts, it goes on for `outageWaitMS`, and says so in the log.
    init(outageWaitMS: Int) { self.outageWaitMS = outageWaitMS }

    /// 409: another conditional write of the object is under way. `code` is the one in the error's XML.
    static func isTransient(status: Int, code: String) -> Bool {
        [408, 409, 429, 500, 502, 503, 504].contains(status) || status == 400 && code == "RequestTimeout"
    }

    /// Waits for the next attempt; false where there is none.
    mutating func pause(after failure: String) -> Bool {
        let elapsed = Clock.system.monotonicNanos() - begunNanos
        let leftMS = outageWaitMS - Int(elapsed / 1_000_000)
        guard leftMS > 0 || attempts < Self.attemptsMax && elapsed < Self.totalNanos else { return false }
        if leftMS > 0, elapsed >= reportDueNanos {
            Log.warning("store.waiting", .text("error", failure), .number("seconds_left", leftMS / 1_000))
            reportDueNanos = elapsed + Self.reportNanos
        }
        let longestMS = Self.firstPauseMS << (min(attempts, Self.attemptsMax) - 1)
        Pause.milliseconds(Int(Random.integer(UInt32.self)) % longestMS)
        attempts += 1
        return true
    }
}
