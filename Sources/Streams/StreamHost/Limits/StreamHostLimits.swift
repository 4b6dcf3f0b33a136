/// The bounds of the host. What a single operator may hold is in StreamEngine's limits.
public enum StreamHostLimits {
    /// Sources, streams, views and sinks together.
    public static let objectsMax = 10_000
    /// Rows of a stream that are kept for those who subscribe AS OF an earlier epoch, or read slowly.
    public static let retainedRowsMax = 100_000
    /// Rows that the slowest sink may be behind before pushes wait for it.
    public static let sinkLagRowsMax = 500_000
    /// Rows in one record of the log; larger pushes are several.
    public static let recordRowsMax = 16_384
    /// Rows of a materialized view.
    public static let viewRowsMax = 20_000_000
    /// Rows of changes that a view keeps for statements whose snapshot is older.
    static let viewHistoryRowsMax = 500_000
    /// How long a statement waits for a view to come to its snapshot.
    public static let viewWaitMS = 60_000
    /// How often it looks meanwhile whether it was cancelled.
    static let interruptPollMS: Int = 20
    /// Commits and rows of tables that are told before they are waited for together.
    static let followedRowsMax = 32_768
    /// Bytes of the tables' log without a change that anybody wants, after which the host's log is told so.
    static let passedBytesMax: UInt64 = 4 << 20
    /// Rows of a commit that are looked through for updates of columns that a stream does not want.
    static let comparedRowsMax = 16_384
    /// Rows in a page of a stream's rows, which is also what a subscriber gets at once; the first pages are smaller.
    static let pageRows = 1_024
    static let firstPageRows = 64
    /// Rows that a listener may be behind before those who push wait for it.
    static let listenerLagRowsMax = 65_536
    /// How often the clock is told to streams that need it, and rows that wait for a sink are looked for.
    static let tickMS = 50
    /// Streams with a state TTL get one tick in so many, since each is a record of the log.
    static let expiryTicks = 20
    /// Dropped rows are looked for once in so many ticks.
    static let dropCheckTicks: Int = 40
    /// A host that ticks, and has written no record for this long, has not been accepting rows either.
    static let stallMicros: Int64 = 1_000_000
    /// Between two checkpoints, when something has changed.
    public static let checkpointMS = 10_000
    /// How long a periodic checkpoint waits for a moment at which no stream has a backlog.
    static let checkpointDelayMS = 60_000
    /// How long a view that is dropped may work off its backlog for the statements that still read it.
    static let retiringViewMS = 500
    /// How long CHECKPOINT, CREATE SINK and DROP SINK wait for a sink, and for how many failures of it at most.
    static let sinkWaitMS = 60_000
    static let sinkRetriesAwaited = 3
    /// How long a checkpoint waits for the sinks while definitions are locked.
    static let sinkMomentMS = 1_000
    /// Statements that wait for other systems at the same time.
    static let remoteCallsMax = 32
    /// How far event time may be ahead of the clock without a warning: more than any time zone is.
    static let futureWarningMicros: Int64 = 86_400_000_000
    /// Views that are expanded into the query of one materialized view.
    static let expandedViewsMax = 64
    /// Rows of a lookup table with a key filter. Its keys are in memory while the filter is built.
    static let filterKeysMax = 2_000_000
    /// Rows that may wait for lookup tables before pushes are refused.
    static let lookupBacklogRowsMax = 100_000
    /// A periodic checkpoint waits for a sink that commits at least this often. It saves the backlog of others.
    static let awaitedCommitIntervalMS = 1_000
    /// Checkpoints kept beside the newest.
    static let checkpointsKept = 2
}
