public import Base
public import Catalog
public import Platform

/// What the server composition decides for the engine.
public struct DatasetEngineConfiguration: Sendable {
    /// Segment files lie below `{dataDirectory}/segments`.
    public var dataDirectory: String
    /// Where the DuckDB extension files are.
    public var extensionDirectory: String
    /// nil where the server has no JDBC drivers.
    package var jdbc: JDBCRuntime?
    /// Threads of the DuckDB instance that reads sources.
    public var loaderThreads: Int
    /// Its working memory in bytes.
    public var loaderMemoryBytes: Int
    /// This program, when it knows the command `loader` (see `LoaderMain`): sources are then read by processes of their own. nil reads them
    /// on threads of this one.
    public var loaderProgram: String?
    /// Datasets that load at once; others wait their turn.
    public var concurrentLoads: Int
    /// Bytes that all epochs together may keep resident; nil is unbounded.
    public var memoryBudgetBytes: Int64?
    /// Where processes share one budget: reports what this one holds, claims `more`, and returns its budget. Blocks.
    public var claimBudget: (@Sendable (_ held: Int64, _ more: Int64) -> Int64)?
    /// Bytes of epochs that a tenant may hold; nil is unbounded.
    public var tenantBytesMax: @Sendable (_ tenant: String) -> Int64? = { _ in nil }
    /// Throws if the control store cannot record a READY set of so many epochs. Blocks.
    public var admitEpochs: (@Sendable (_ dataset: TenantName, _ count: Int) throws(LeibrixError) -> Void)?
    /// READY epochs that a tenant's datasets may have together; nil is unbounded.
    public var epochsMax: @Sendable (_ tenant: String) -> Int64?
    /// What a tenant's catalogs may reach; nil: everything.
    public var access: @Sendable (_ tenant: String) -> SourceAccess? = { _ in nil }
    /// Tenants whose datasets this engine keeps; those of others are another process's, which has an engine of its own over the same files.
    public var serves: @Sendable (_ tenant: String) -> Bool = { _ in true }
    /// Whether files that no record names are this engine's to delete: of the process that has the directory's lock. Others delete what their own records name.
    public var ownsDirectory = true
    /// The dialect of a tenant's new datasets, where neither they nor their catalogs name one.
    public var dialect: @Sendable (_ tenant: String) -> DatasetDialect? = { _ in nil }
    /// Whether a dataset is to be loaded here. Others are known, and read at their source.
    public var loads: @Sendable (_ dataset: TenantName) -> Bool = { _ in true }
    /// Told before a dataset's source is asked for a refresh.
    public var willRefresh: @Sendable (_ dataset: TenantName) -> Void = { _ in }
    /// In a cluster: the source's mark of the set that is READY there.
    public var readyMark: @Sendable (_ dataset: TenantName) -> String? = { _ in nil }
    /// In a cluster: what all its workers know, and nobody else. It keys the digests by which copies are compared.
    package var clusterSecret: String?
    /// The periods of a spread dataset that are placed on this worker; nil while the cluster has not said.
    public var placedPeriods: @Sendable (_ dataset: TenantName) -> Set<Int64>? = { _ in nil }
    /// Whether rollups are chosen from the queries that are seen.
    public var learnsRollups = true
    /// Whether the engine rests while its process is idle. Otherwise it looks for work every `DatasetLimits.tickMS`,
    /// which a cluster's state and a simulated clock need.
    package var restsWhenIdle: Bool = false
    /// Whether the first polls after a start come at random points of their periods.
    package var spreadsPolls: Bool = false
    /// nil unless the tenant may have been suspended.
    package var resume: DatasetResume?
    /// Blocks until the machine has room for another load, and returns the function that ends the turn.
    package var awaitLoadTurn: @Sendable () -> @Sendable () -> Void = { {} }
    public var clock: Clock
    /// The process is killed when a load reaches this point. For crash tests alone; debug builds only.
    public var faultPoint: String?
    /// Set inside a loader.
    var lakes: LakeContext?
    /// In a cluster: the epochs of the set that is READY there. Blocks.
    package var readyEpochs: @Sendable (_ dataset: TenantName) -> [EpochRecord]? = { _ in nil }

    public init(
        dataDirectory: String, extensionDirectory: String, loaderThreads: Int = 2, loaderMemoryBytes: Int = 1 << 30,
        concurrentLoads: Int = 2, memoryBudgetBytes: Int64? = nil,
        epochsMax: @escaping @Sendable (_ tenant: String) -> Int64? = { _ in nil }, clock: Clock = .system, faultPoint: String? = nil,
        loaderProgram: String? = LoaderMain.program
    ) {
        self.dataDirectory = dataDirectory
        self.extensionDirectory = extensionDirectory
        self.loaderThreads = loaderThreads
        self.loaderMemoryBytes = loaderMemoryBytes
        self.concurrentLoads = concurrentLoads
        self.loaderProgram = loaderProgram
        self.memoryBudgetBytes = memoryBudgetBytes
        self.epochsMax = epochsMax
        self.clock = clock
        self.faultPoint = faultPoint
    }
}
