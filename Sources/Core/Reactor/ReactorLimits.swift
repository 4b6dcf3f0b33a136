/// Every bound of the reactor in one place.
public enum ReactorLimits {
    /// Readiness events taken from the kernel at once.
    static let eventsMax = 256
    /// Jobs run before the kernel is asked for events again, so that one busy connection cannot starve the others.
    static let jobsPerTurnMax = 512
    /// The same for long jobs: how long a turn may take, looked at after every so many.
    static let turnNanosMax: UInt64 = 2_000_000
    static let jobsPerLook = 4
    /// What one connection sends before the others of its loop have a turn.
    static let bytesPerTurnMax = 256 << 10
    /// Bytes asked of the kernel by one read.
    public static let readBytes = 16 * 1024
    /// Reads in a row that a connection may try without asking its loop first. The loop's other connections
    /// wait meanwhile, with their row locks held, so more of them lengthen the tail of transaction latency.
    static let eagerReadsMax = 3
    /// How long a loop asks the kernel for a lone client's next message before it sleeps.
    static let spinNanos: UInt64 = 50_000
    /// Connections accepted in one turn of the listening loop.
    static let acceptsPerTurnMax = 64
    /// How long accepting rests when the process is out of descriptors.
    static let acceptPauseNanos: UInt64 = 50_000_000
    public static let backlog: Int32 = 1_024
    /// Bytes thrown away at most when a connection closes, so that its last message is not lost to a reset.
    static let lingerBytesMax = 64 * 1024
    /// Where two tasks want the same of a socket, the second looks again after this long.
    static let secondWaitNanos: UInt64 = 1_000_000
}
