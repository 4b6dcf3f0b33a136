/// Every bound of the engine.
public enum TableEngineLimits {
    /// Bytes of one column's text in one row group that takes rows, and so of one value. Addresses, not memory.
    public static let heapBytesMax = 256 << 20
    /// Elements of one list column in such a row group, and so of one value.
    public static let listElementsMax = 4 << 20
    /// Types are nested at most this deep.
    public static let typeDepthMax = 8
    /// Transactions that run at once.
    public static let transactionsMax = 16_384
    /// Statements of one transaction.
    public static let commandsMax = 1 << 29 - 1
    /// Rows of one step of a bulk insert: what a table's lock is held for.
    static let rowsPerStep = 2_048
    /// Bytes that are written between two checks of the process's free memory.
    static let uncheckedBytesMax = 4 << 20
    /// A bulk writer waits for the running round of maintenance, and one each to encode, write and free its rows.
    static let backpressureRounds: Int = 4
    static let backpressureMSMax: Int = 5_000
    static let backpressurePollMS: Int = 10
    /// Bytes a row that building an index of integer keys takes at its peak: the pairs, their sorting, and the tree.
    static let indexBuildRowBytes = 48
    /// Rows of the first step into a table, whose rows' size is not known yet.
    static let firstStepRows = 64
    /// Bytes of log for which alone no checkpoint is made.
    static let logBytesKept = 8 << 20
    /// Rows that a range takes from the columns in its first pass, and in any, while its index is being loaded.
    static let searchedAtOnce = 4_096
    static let searchedAtOnceMax = 1 << 20
    /// Ended rows that leave the indexes under one hold of a table's lock, while sessions may want it.
    static let rowsCollectedPerStep = 128
    /// Reads of one table that a SERIALIZABLE transaction keeps one by one; more are a read of the whole table.
    static let readsTrackedMax = 10_000
    /// Rows of one table and commit that are validated one by one; more are a change of the whole table.
    static let rowsValidatedMax = 4_096
    /// What a transaction inserts before it becomes a load: half a group's bytes, within this range.
    static let loadStartBytes = (256 << 10)...(8 << 20)
    /// Groups of one load that may be on their way to the disk while it fills the next.
    static let loadGroupsWritingMax = 2
    /// What `retain` deletes in one transaction, how many groups it searches for that, and how often in one round.
    static let expiredRowsPerCommit = 8_192
    static let expiryGroupsPerBatch = 4
    static let expiryBatchesPerRound = 16
    /// From this size on the group that takes rows is closed once most of them have expired, so that it can be freed.
    static let expiredGroupBytesMin = 1 << 20
    /// Between two passes of `retain` over a table, at least.
    static let expiryRestNanos: UInt64 = 1_000_000_000
}
