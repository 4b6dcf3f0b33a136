/// The limits of Flight. Those of Arrow input are in `FormatLimits`.
enum FlightLimits {
    static let requestBytesMax = 4 << 20
    /// One record batch of DoPut, and one row of it as text.
    static let uploadBytesMax = 64 << 20
    /// What a session keeps between calls: statement texts, bound values and settings.
    static let sessionBytesMax = 64 << 20
    static let statementsMax = 1_000
    /// Results of statements with effects that a session keeps for their DoGet, and their bytes in memory.
    static let storedResultsMax: Int = 64
    static let storedMemoryBytesMax: Int = 64 << 20
    /// What does not fit there goes to temporary files, up to this much for each user.
    static let storedFileBytesMax: Int = 4 << 30
    /// For how long after its GetFlightInfo a query that has not begun to answer holds up later changes.
    static let orderWaitNanos: UInt64 = 500_000_000
    /// The time between two looks at what a call waits for.
    static let pollNanos: UInt64 = 2_000_000
    /// SQL sessions of one client: its running calls and open transactions.
    static let linksMax = 64
    /// Of those, how many stay open unused.
    static let idleLinksMax = 4
    /// Beyond it the user's least recently used session ends.
    static let sessionsPerUserMax = 1_000
    static let tokenIdleNanos: UInt64 = 3_600_000_000_000
    /// How long a call waits for the call before it in its transaction, and for its session's main link.
    static let transactionWaitNanos: UInt64 = 30_000_000_000
    static let mainLinkWaitNanos: UInt64 = 200_000_000
    /// How long a cancelled call's statement may take to finish by itself, and the time between cancel requests.
    static let cancelNanos: UInt64 = 50_000_000
    /// Bytes of rows that are sent to the session together.
    static let chunkBytes = 32 << 10
    static let catalogRowsPerBatch = 256
}
