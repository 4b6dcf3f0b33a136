/// A dataset as CREATE DATASET made it: what to pull, how to cut it into epochs, how long to keep them.
public struct DatasetSpec: Sendable, Hashable {
    public var tenant: String
    /// What statements call it. All else knows it by `key`.
    public var name: String
    package var binding = DatasetBinding()
    /// Counts its definitions, schemas and layouts.
    package var version: Int64 = 1
    /// nil, where nobody has chosen, means `stop`.
    package var onSchemaChange: SchemaChangeAction?
    /// The columns that this version was checked against. Releases before 0.9 kept them only with `follow`.
    package var checkedColumns: SourceColumns?
    /// catalog, then the table's path in it (namespaces and table).
    public var source: [String]
    /// nil: the dataset is one epoch a snapshot.
    public var timeColumn: String?
    public var granularity: Granularity?
    /// Milliseconds between polls; nil: only REFRESH DATASET.
    public var refreshMS: Int64?
    public var retain: CalendarDuration?
    /// Rows are deleted from it once this dataset serves them.
    public var tail: DatasetTail?
    public var replicas: Int
    /// Every worker has a copy, however many there are.
    package var isOnAllWorkers: Bool = false
    /// By name.
    public var rollups: [String: Rollup] = [:]
    /// What CREATE INDEX declared: the column of each index, by the index's name.
    public var indexes: [String: String] = [:]
    /// The columns that its source has indexed, as an import found them. They get automatic indexes.
    package var sourceIndexes: [String] = []
    /// The keys that were declared.
    package var constraints: [DatasetConstraint] = []
    /// Whether statements may be answered by the source while the dataset cannot.
    public var fallback: Bool
    /// nil: as its tenant says.
    public var onLimit: LimitAction?
    /// Fixed at creation, since it decides the types of columns. nil, where nobody chose one, means DuckDB's.
    public var dialect: DatasetDialect?
    /// Of a dataset in PostgreSQL's dialect.
    package var sourceSchema: SourceSchema?
    public var access = DatasetAccess()
    /// Whether row security in a PostgreSQL source may hide rows from it. nil for other sources, and for the datasets of
    /// earlier releases, which load such rows with a warning.
    package var acceptsFilteredRows: Bool?
    /// An import has found that its source changes only with the rows of its database, and not with the clock.
    package var dependsOnRowsOnly: Bool = false
    package var postgres = PostgresOptions()
    package var quality = DatasetQuality()
    /// Only rows whose time lies in it.
    public var filter: TimeFilter
    /// Every combination of one value a column is an epoch of each period.
    public var dimensions: [Dimension]
    /// An Iceberg or Delta snapshot to stay at; nil follows the newest.
    public var snapshot: String?
    /// nil: every copy has all rows.
    public var sharding: Sharding?
    public var selection = SourceSelection()
    /// By column; the dataset's own is under the empty name.
    public var comments: [String: String] = [:]
    /// Changes with each CREATE OR REPLACE, and in a cluster with each REFRESH … FULL.
    public var revision: Int64 = 0
    /// The revision of its definition, once a REFRESH … FULL has advanced `revision` beyond it.
    package var reloadedRevision: Int64?

    public struct Dimension: Sendable, Hashable {
        public var column: String
        /// As text, compared to the column after a cast to its type.
        public var values: [String]
        public init(column: String, values: [String]) {
            self.column = column
            self.values = values
        }
    }

    /// Open on a side that is nil.
    public struct TimeFilter: Sendable, Hashable {
        public var startMS: Int64?
        public var endMS: Int64?
        public init(startMS: Int64? = nil, endMS: Int64? = nil) {
            self.startMS = startMS
            self.endMS = endMS
        }
        public var isOpen: Bool { startMS == nil && endMS == nil }
    }

    public init(
        tenant: String, name: String, source: [String], timeColumn: String? = nil, granularity: Granularity? = nil,
        refreshMS: Int64? = nil, retain: CalendarDuration? = nil, replicas: Int = 1, fallback: Bool = true,
        filter: TimeFilter = TimeFilter(), dimensions: [Dimension] = [], snapshot: String? = nil
    ) {
        self.tenant = tenant
        self.name = name
        self.source = source
        self.timeColumn = timeColumn
        self.granularity = granularity
        self.refreshMS = refreshMS
        self.retain = retain
        self.replicas = replicas
        self.fallback = fallback
        self.filter = filter
        self.dimensions = dimensions
        self.snapshot = snapshot
    }

    public var key: TenantName { TenantName(tenant, binding.storageName ?? name) }
    public var catalog: TenantName { TenantName(tenant, source[0]) }
    public var sourceName: String { source.joined(separator: ".") }
}
