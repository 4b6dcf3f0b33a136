/// The engine's bounds, in one place.
public enum DatasetLimits {
    /// Loads and polls remembered in leibrix.loads after they ended.
    public static let loadsRememberedMax = 500
    /// How often a worker tries a new dataset's id while others create datasets too.
    static let newIDAttemptsMax: Int = 30
    /// Rows that one COPY should have at least before small epochs are put together.
    static let groupRowsMin: Int64 = 4_000_000
    /// Bytes of rows that one COPY may hold before they are sealed, over all its epochs and threads.
    static let stagedBytesMax: Int64 = 1 << 30
    /// What one of DuckDB's threads takes to read a column: a vector of 2,048 strings for each operator.
    static let threadBytesPerColumn = 8 * 2_048 * 16
    /// What extensions may take in a loader beyond DuckDB's memory: metadata, connections, threads' stacks.
    static let extensionBytesMax = 2 << 30
    /// Statements into which a refresh may split its read of a database's table, to skip unchanged periods.
    static let databaseScansMax: Int64 = 20
    /// Epochs that one COPY may write at once.
    static let groupEpochsMax = 512
    /// A source that fails is asked again after this long, doubling up to the maximum, with jitter.
    static let backoffFirstMS: Int64 = 1_000
    static let backoffMaxMS: Int64 = 300_000
    /// A dataset with a short `refresh` waits at most this long, unless its failed load was costly.
    static let polledBackoffMS: Int64 = 5_000
    /// Rows that a thread gathers for an epoch before it hands them to the epoch's writer.
    static let stageRows = 2_048
    /// FAILED records kept of one dataset.
    static let failedEpochsMax = 100
    /// Bytes of a metadata document that is read whole.
    static let metadataBytesMax = 256 << 20
    /// The same of one that is compressed: twice as much memory is taken for it at once.
    static let packedMetadataBytesMax = 64 << 20
    /// Columns whose bounds a server is asked for; one statement has no room for more.
    static let statedColumnsMax = 300
    /// A source that cannot tell that it changed is read anew after so many times as long as reading took.
    static let rereadPause = 20
    /// How long a source has to tell its tables, or whether one changed.
    static let answerMS = 60_000
    /// How many times as long a source has whose catalog throttles its requests.
    static let throttledAnswersMax: Int = 6
    /// Statements that ask a source for its tables or columns at the same time, each with a loader.
    static let sourceCallsMax = 16
    /// Polls at the same time, in all and of one catalog.
    static let pollsMax = 24
    static let pollsPerCatalogMax = 8
    /// Listings and reads of metadata that one loader has under way at an object store.
    static let storeRequestsMax = 16
    /// Iceberg manifests that a loader remembers.
    static let manifestBytesMax = 128 << 20
    /// How long a load may do nothing but wait for its source.
    static let stallMS: Int64 = 900_000
    /// Loaders kept for the next request, and how long.
    static let idleLoadersMax = 8
    static let idleLoaderMS: Int64 = 60_000
    /// The same of a tenant's last one, which knows the footers of its files.
    static let lastLoaderMS: Int64 = 600_000
    /// A loader is replaced after so many requests, since its heap grows a little with each load.
    static let loaderRequestsMax: Int = 2_000
    /// Its heap is measured at this interval. It is also replaced once that has grown by half, and by so much.
    static let loaderSampleRequests: Int = 40
    static let loaderGrowthBytes: Int = 32 << 20
    /// Datasets of which it is remembered which loader read them last.
    static let readersRememberedMax = 10_000
    /// Columns of row groups that a loader remembers, unless its largest table needs more: see `ReadCache`.
    static let footerRowsMax: Int64 = 500_000
    /// A load that has waited longer since its poll lists the files again, since some may be gone.
    static let listingAgeMSMax: Int64 = 5_000
    /// Epochs whose records a loader remembers, and columns of segments whose statistics it does.
    static let sentEpochsMax: Int = 50_000
    static let segmentColumnsMax: Int = 250_000
    /// Instances for sources that need one alone, kept open while nobody uses them.
    static let idleInstancesMax = 4
    /// By what factor a load's size may differ from what the source's statistics suggest, and from what a sample does.
    static let roughBytesError: Int64 = 2
    static let sampledBytesError = 1.2
    /// The part of its memory that a partial dataset fills. The rest is for refreshes, rollups and other datasets.
    static let residentShare = 0.85
    static let evictionWaitMS = 5_000
    /// How long a load waits for another dataset's `Overdraft` before it fails, to be tried again.
    static let overdraftWaitMS: Int64 = 60_000
    static let reclaimPauseMS: Int64 = 30_000
    /// Places that such a sample is taken at, and its rows and bytes over all of them.
    static let samplePlaces: Int64 = 8
    static let sampleRowsMax: Int64 = 1_966_080
    static let sampleBytesMax: Int64 = 512 << 20
    /// Tables that one poll asks for, and the part of its period by which a dataset is asked early to be among them.
    static let pollTablesMax = 100
    static let earlyPollDivisor: Int64 = 5
    /// The same for PostgreSQL, where a poll is one query. With half a period, any two groups of datasets merge.
    static let postgresPollTablesMax: Int = 1_000
    static let postgresEarlyPollDivisor: Int64 = 2
    /// How often the engine looks for polls that are due.
    static let tickMS = 100
    /// After the last activity the pauses double, and the last tick comes after 51 s. Stored subqueries settle within
    /// 30 s. A review of rollups is due after 60 s, and would keep an idle process ticking.
    static let followUpTicks: Int = 8
    /// A tenant that resumes verifies its files after this time, so that its first page does not compete with that.
    static let resumeVerifyMS: Int64 = 10_000
    /// A loader returns freed memory to the system when it has had no request for this time.
    static let loaderTrimMS: Int = 1_000
    /// What one query may fetch from Trino or through JDBC, onto the loader's disk.
    static let fetchedBytesMax: Int64 = 16 << 30
    /// How much longer than `rereadPause` loads the first shard waits for the others.
    static let shardPatienceMS: Int64 = 60_000
    /// How long a shard's state can be read after its dataset has gone on to another.
    static let shardGraceMS: Int64 = 30_000
    /// Rows that one load takes over from other workers. A load is lost when the dataset is refreshed before it ends.
    static let movedRowsMax: Int64 = 10_000_000
    /// Snapshots of some of its periods that a holder keeps for one state of a spread dataset.
    static let sharesMax: Int = 16
    /// How many of a Parquet folder's newest files are left out to find the state that another worker has read.
    static let laterFilesMax: Int = 64
    /// How long a refresh waits for the snapshot that it names, and how often it asks.
    static let snapshotWaitMS: Int64 = 300_000
    static let snapshotPollMS: Int = 500
}
