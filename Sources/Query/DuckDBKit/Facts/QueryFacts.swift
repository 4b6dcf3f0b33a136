internal import CDuckDB

/// What DuckDB's bind of a query found out: all that the router needs to know of it.
/// It is a class because routing passes it on many times, and each copy of a struct would retain all of its members.
package final class QueryFacts: Sendable {
    /// A smaller table is scanned in less time than acceleration takes to set up.
    package static let tableRowsMin: Int = Int(LBX_ACCELERATED_TABLE_ROWS_MIN)

    /// For how long an answer holds while its relations stay unchanged.
    package enum Volatility: Sendable, Comparable {
        case immutable
        /// It reads the date, or now() truncated to minutes or more.
        case perMinute
        case perTransaction
        case volatile
    }

    package struct Relation: Sendable {
        package enum Kind: Sendable { case dataset, shardedDataset, live, system }

        package let schema: String
        package let name: String
        package let kind: Kind
        /// Of a dataset's rows, and of another relation's columns. Unique in the process.
        package let version: UInt64
        /// As the plan knows them.
        package let rows: Int
        package let sourceSnapshot: String
        package let loadedMicros: Int64
        /// The values of a dataset's time column that the query may read; nil if it reads no rows.
        package let timeRangeMicros: ClosedRange<Int64>?
        /// Rows of a dataset that plain scans read when the query runs to its end.
        package let scanRows: ClosedRange<Int>
        /// Some of its epochs are evicted.
        package let isPartial: Bool
        /// Whether a plain scan may need one of them, and whether it certainly does.
        package let readsEvicted: (possibly: Bool, certainly: Bool)

        package var isDataset: Bool { kind == .dataset || kind == .shardedDataset }
        package var shownName: String { schema == "public" ? name : "\(schema).\(name)" }
    }

    /// A fast path that the plan takes, or with an obstacle does not.
    package struct Rewrite: Sendable, Equatable {
        package let name: String
        package let obstacle: String?

        package init(name: String, obstacle: String?) { (self.name, self.obstacle) = (name, obstacle) }
    }

    /// Also those behind views and functions.
    package let relations: [Relation]
    package let dependencies: Dependencies
    package let dialect: SQLDialect
    package let dependsOn: StateDependencies
    /// The part of it whose values the plan may hold as constants. Such a plan serves one execution.
    package let folded: StateDependencies
    /// The bound plan, with time functions replaced by their values; empty if it cannot be compared.
    package let plan: [UInt8]
    /// The aggregates that the plan computes per epoch.
    package let aggregates: [EpochAggregate]
    /// Why an aggregate is not among them.
    package let declined: String?
    package let rewrites: [Rewrite]
    /// The plan differs from the one without acceleration, whether or not `rewrites` says how.
    package let isRewritten: Bool
    /// Empty without `PlannerOptions.traces`.
    package let steps: [TracedStep]
    /// It reads tables alone, and has an aggregate.
    package let aggregatesTables: Bool
    /// A row policy of its user is on something that it reads.
    package let isRestricted: Bool
    /// It was bound as a `PlanPart`, and can serve as that.
    package let isReusable: Bool
    /// `aggregates` and `plan` are known only for an execution: see `Connection.instantiate`.
    package let hasTemplates: Bool
    let native: NativeFacts?

    /// Of the answer. It says nothing of the plan: see `folded`.
    package var volatility: Volatility {
        guard dependsOn.isSubset(of: [.minute, .clock]) else { return .volatile }
        return dependsOn.contains(.clock) ? .perTransaction : dependsOn.isEmpty ? .immutable : .perMinute
    }

    package var readsDatasets: Bool { relations.contains(where: \.isDataset) }
    package var readsOnlyDatasets: Bool { !relations.isEmpty && relations.allSatisfy(\.isDataset) }
    package var isSharded: Bool { relations.contains { $0.kind == .shardedDataset } }

    /// Without what belongs to one connection's plan.
    package var shared: QueryFacts { QueryFacts(sharing: self) }

    /// Whether both come from the same bind.
    package func isSame(as other: QueryFacts) -> Bool { native != nil && native === other.native }

    private init(sharing facts: QueryFacts) {
        (plan, aggregates, native) = ([], [], nil)
        (relations, dependencies, dialect) = (facts.relations, facts.dependencies, facts.dialect)
        (dependsOn, folded, declined, rewrites) = (facts.dependsOn, facts.folded, facts.declined, facts.rewrites)
        (isRewritten, steps, aggregatesTables) = (facts.isRewritten, facts.steps, facts.aggregatesTables)
        (isRestricted, isReusable, hasTemplates) = (facts.isRestricted, facts.isReusable, facts.hasTemplates)
    }

    init(taking handle: OpaquePointer, of connection: Connection, macroVersion: Int) {
        let view = unsafe lbx_facts_read(handle)
        native = unsafe NativeFacts(taking: handle, boundOn: connection, macroVersion: macroVersion)
        (aggregatesTables, isReusable) = unsafe (view.aggregates_tables, view.is_reusable)
        hasTemplates = unsafe view.has_templates
        isRestricted = unsafe lbx_facts_is_restricted(handle)
        (isRewritten, steps) = unsafe (lbx_facts_is_rewritten(handle), TracedStep.all(of: handle))
        relations = unsafe (0..<view.relation_count).map { unsafe Relation(lbx_facts_relation(handle, $0)) }
        dependencies = unsafe Dependencies(
            taking: lbx_facts_dependencies(handle), connection.database, macroVersion: macroVersion)
        dialect = unsafe view.is_postgres ? .postgres : .duckDB
        dependsOn = unsafe StateDependencies(rawValue: view.depends_on)
        folded = unsafe StateDependencies(rawValue: view.folded)
        plan = unsafe Array(UnsafeBufferPointer(start: view.plan, count: view.plan_size))
        aggregates = unsafe (0..<view.aggregate_count).map {
            unsafe EpochAggregate(taking: lbx_facts_aggregate(handle, $0), boundOn: connection)
        }
        declined = unsafe view.declined.pointee == 0 ? nil : String(cString: view.declined)
        rewrites = unsafe (0..<view.rewrite_count).map { unsafe Rewrite(lbx_facts_rewrite(handle, $0)) }
    }
}

@safe
final class NativeFacts: @unchecked Sendable {
    let handle: OpaquePointer
    let macroVersion: Int
    /// Bound expressions may point to it.
    private let connection: Connection

    init(taking handle: OpaquePointer, boundOn connection: Connection, macroVersion: Int) {
        unsafe self.handle = unsafe handle
        (self.connection, self.macroVersion) = (connection, macroVersion)
    }

    deinit { unsafe lbx_facts_release(handle) }
}

extension QueryFacts.Rewrite {
    fileprivate init(_ note: lbx_rewrite_note) {
        name = unsafe String(cString: note.name)
        obstacle = unsafe note.obstacle.pointee == 0 ? nil : String(cString: note.obstacle)
    }
}

extension QueryFacts.Relation {
    fileprivate init(_ facts: lbx_relation_facts) {
        let kinds: [Kind] = [.dataset, .shardedDataset, .live, .system]
        schema = unsafe String(cString: facts.schema)
        name = unsafe String(cString: facts.name)
        kind = unsafe kinds[Int(facts.kind.rawValue)]
        version = unsafe facts.version
        rows = unsafe Int(facts.rows)
        sourceSnapshot = unsafe String(cString: facts.source_snapshot)
        loadedMicros = unsafe facts.loaded_micros
        timeRangeMicros = unsafe facts.time_low <= facts.time_high ? facts.time_low...facts.time_high : nil
        isPartial = unsafe facts.is_partial
        readsEvicted = unsafe (facts.may_read_absent, facts.reads_absent)
        scanRows = unsafe Int(facts.scan_rows_min)...Int(facts.scan_rows_max)
    }
}
