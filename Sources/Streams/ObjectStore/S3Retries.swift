internal import Platform

/// Which requests are sent again, and when: exponential backoff with full jitter, as AWS asks of S3's clients.
struct S3Retries {
    private static let attemptsMax = 7
    private static let firstPauseMS = 50
    /// No attempt begins later than this, so one that has timed out is not repeated.
    private static let totalNanos: UInt64 = 20_000_000_000

    private let begunNanos = Clock.system.monotonicNanos()
    private var attempts = 1

    /// 409: another conditional write of the object is under way. `code` is the one in the error's XML.
    static func isTransient(status: Int, code: String) -> Bool {
        [408, 409, 429, 500, 502, 503, 504].contains(status) || status == 400 && code == "RequestTimeout"
    }

    /// Waits for the next attempt; false where there is none.
    mutating func pause() -> Bool {
        guard attempts < Self.attemptsMax, Clock.system.monotonicNanos() - begunNanos < Self.totalNanos else {
            return false
        }
        Pause.milliseconds(Int(Random.integer(UInt32.self)) % (Self.firstPauseMS << (attempts - 1)))
        attempts += 1
        return true
    }
}
