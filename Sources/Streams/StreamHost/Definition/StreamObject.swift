public import Catalog
public import Columnar
public import StreamEngine

/// One thing that CREATE made: what it takes to make it again.
public struct StreamObject: Sendable, Hashable {
    public enum Kind: String, Sendable, Hashable {
        case source = "SOURCE"
        case stream = "STREAM"
        case view = "MATERIALIZED VIEW"
        case sink = "SINK"
        /// Rows by key that a connector has.
        case lookup = "LOOKUP TABLE"
        /// Rows that came too late for a stream.
        case late = "LATE STREAM"
    }

    /// How a sink writes, apart from its statement.
    struct Delivery: Sendable, Hashable {
        /// A sink with a key may keep a copy of its input. Those of earlier releases have none in their checkpoints.
        var mayCopyInput = true
        /// A sink of an earlier release rounds numerics to ten decimals. Its target has its keys in that form.
        var roundsNumerics: Bool = false
        /// What the sink that it continues was called at its target.
        var inheritedIdentity: String?
        /// See `SinkLedger.epochOffset`.
        var inheritedEpochOffset: Int64 = 0
        /// ALTER SINK … PAUSE
        var isPaused = false
    }

    package struct Creation: Sendable, Hashable {
        var micros: Int64 = 0
        /// Stays through CREATE OR REPLACE, and so tells the object from one that takes its name after a DROP.
        package var firstMicros: Int64 = 0
    }

    public var kind: Kind
    public var name: String
    /// Given by the host; never used again.
    public var number: Int64 = 0
    /// The position of the log it was made at: it sees what comes after.
    public var createdAt: Int64 = 0
    package var creation = Creation()
    public var createdMicros: Int64 { creation.micros }
    public var tenant: String
    public var owner: String
    /// Who else may read it, or insert into it.
    public var privileges: [PrivilegeGrant] = []
    /// COMMENT ON: of columns by their names, and its own under the empty one.
    public var comments: [String: String] = [:]
    /// The statement, for SHOW CREATE.
    public var text: String

    // A source's; the columns a lookup table's too, and a view's as of when it was last parked.
    public var columns: [DataType.Field] = []
    public var eventTime: SourceDefinition.EventTime?
    /// What it was before each ALTER SOURCE, oldest first.
    public var earlier: [SourceVersion] = []
    public var rules = SourceRules()

    // A stream's and a view's; a sink's if it has a query or condition of its own.
    public var query: String?
    /// nil: the query is read as DuckDB reads it, in UTC. Streams made by releases that had no more go on so: what they have added up is of that meaning.
    public var meaning: QueryMeaning?
    /// Those of a view's columns whose types were declared with more than the stream knows of them.
    package var declared: [ColumnDefinition] = []
    /// Set where it keeps the rows of a materialized view of the tables' catalog.
    var backing: ViewBacking?
    public var emit: EmitMode?
    public var latenessMicros: Int64 = 0
    public var stateTTLMicros: Int64?
    /// Tables that the query follows.
    public var tables: [TableInput] = []
    /// Set once it has started again: the only columns that its stars stand for, each as "TABLE-ID.NAME".
    var pinnedColumns: [String]?
    /// Tables and datasets that its joins ask by key.
    public var lookups: [LookupInput] = []
    /// Names of lookup tables that its joins ask, in lower case.
    public var asked: [String] = []
    /// A lookup table's primary key.
    public var key: [String] = []
    /// The name under which late rows can be read.
    public var lateName: String?

    // A sink's: what it reads, and where it writes, as a lookup table where it reads. A late stream's: whose rows it has.
    public var input: String?
    public var connector: String?
    public var options: [SpecOption] = []
    public var format: String?
    /// schema and name
    public var table: [String]?
    var delivery: Delivery = Delivery()

    /// Set for a source with shards, and for what reads rows that are in its tasks.
    package var sharding: Sharding?

    /// Why it could not be made again after a restart. It rests, and keeps its name, until it is made anew or dropped.
    public var failure: String?

    public init(_ kind: Kind, _ name: String, tenant: String, owner: String, text: String) {
        self.kind = kind
        self.name = name
        self.tenant = tenant
        self.owner = owner
        self.text = text
    }

    /// `predecessor` is the object that it replaces.
    func created(atMicros micros: Int64, replacing predecessor: StreamObject?) -> StreamObject {
        var object = self
        object.creation = Creation(micros: micros, firstMicros: predecessor?.creation.firstMicros ?? micros)
        return object
    }

    /// The name under which the engine knows what a sink with a query of its own reads. No client can write it.
    var hiddenStream: String { "\(name)\u{1}sink" }

    /// Making a view again may take long, and fail: the control store keeps the definition meanwhile.
    var staysUntilReplaced: Bool {
        kind == .view && failure != nil && lateName == nil || failure == TableReshaping.suspension
    }

    /// Whether no change of its input is held back.
    var emitsAtOnce: Bool { [nil, .changes, .onUpdate].contains(emit) }

    /// Where a sink's rows come from.
    var readsFrom: String { query == nil ? input ?? "" : hiddenStream }
}
