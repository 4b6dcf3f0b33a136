package import Base
package import Columnar
package import DuckDBKit
package import QueryRouter
package import SQLSyntax

/// The settings of a session that an executor must have applied before it runs the session's statements.
package struct ExecutionProfile: Hashable, Sendable {
    /// Schemas in order, as DuckDB's search_path takes them; empty leaves the connection's own.
    package let searchPath: String
    package let timeZone: String
    package let dialect: SQLDialect
    /// What 1/2/2024 is: DateStyle's MDY, DMY or YMD.
    package let dayOrder: DayOrder
    /// The thresholds of pg_trgm's %, <% and <<%.
    package let likeness: SIMD3<Double>
    /// Rows that a statement's scans may read: the tenant's max_scan_rows.
    package var scanRowsMax: Int64?
    /// Functions and types as the session's transaction has changed them.
    package var drafts: Drafts?
    /// The setting `acceleration`.
    package var accelerates = true
    /// The setting `reference_mode`: no optional pass or rule changes the plan. Never together with `accelerates`.
    package private(set) var isReference: Bool = false
    /// The setting `max_staleness`. Sessions that differ in it would replace each other's plans.
    package var maxStalenessMS: Int = 0
    /// Of one statement, and no part of the profile's identity: see `Staleness.oldest`.
    package var oldestAccepted: UInt64?
    /// Those of the session's user. Both are part of `key`.
    package var rowPolicies: [RowPolicy] = []
    package var trust: Trust = Trust()
    /// The setting `disabled_rewrites`, and whether this is EXPLAIN (REWRITES). Both are part of `key`.
    private(set) var disabledRewrites: [String] = []
    private(set) var tracesRewrites: Bool = false
    /// One spelling of everything that changes answers.
    @Bytewise package var key: String

    package static let usualLikeness = SIMD3(0.3, 0.6, 0.5)

    package init(
        searchPath: String, timeZone: String, dialect: SQLDialect = .automatic, dayOrder: DayOrder = .monthFirst,
        likeness: SIMD3<Double>? = nil
    ) {
        self.searchPath = searchPath
        self.timeZone = timeZone
        self.dialect = dialect
        self.dayOrder = dayOrder
        self.likeness = likeness ?? Self.usualLikeness
        key =
            "\(searchPath)\u{1}\(timeZone)\u{1}\(dialect.rawValue)\(dayOrder.rawValue)"
            + (likeness.map { "\($0)" } ?? "")
    }

    package mutating func setMode(accelerates: Bool, isReference: Bool) {
        (self.accelerates, self.isReference) = (accelerates && !isReference, isReference)
    }

    package mutating func disable(rewrites names: [String]) {
        disabledRewrites = names
        key += names.map { "\u{2}" + $0 }.joined()
    }

    /// A statement that turns values into text may be refused under these settings, so it shares no plan.
    package mutating func note(changedStyles names: [String]) { key += names.map { "\u{4}" + $0 }.joined() }

    package mutating func skipStoredSubqueries() {
        disabledRewrites.append(FastPaths.storedSubquery)
        key += "\u{2}" + FastPaths.storedSubquery
    }

    package mutating func traceRewrites() {
        tracesRewrites = true
        key += "\u{3}"
    }

    /// A template holds no condition of a row policy, so it serves all who have policies on the same relations,
    /// and the same trust.
    var forTemplates: ExecutionProfile {
        guard !rowPolicies.isEmpty else { return self }
        var profile = ExecutionProfile(
            searchPath: searchPath, timeZone: timeZone, dialect: dialect, dayOrder: dayOrder, likeness: likeness)
        (profile.scanRowsMax, profile.drafts, profile.accelerates) = (scanRowsMax, drafts, accelerates)
        profile.disable(rewrites: disabledRewrites)
        profile.key += rowPolicies.map { "\u{1}\($0.schema)\u{0}\($0.name)" }.sorted().joined() + trust.key
        return profile
    }

    package static func == (a: Self, b: Self) -> Bool {
        a._key == b._key && a.scanRowsMax == b.scanRowsMax && a.drafts === b.drafts && a.accelerates == b.accelerates
            && a.isReference == b.isReference && a.maxStalenessMS == b.maxStalenessMS
    }
    package func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// A text for the engine with the way back to the client's, for the positions of errors.
package struct EngineText: Sendable {
    package let assembled: AssembledSQL
    package let source: SQLText
    /// Bytes put in front of the text (EXPLAIN, COPY's SELECT) that the client did not write.
    package let prefix: String
    package let suffix: String

    package init(_ assembled: AssembledSQL, source: SQLText, prefix: String = "", suffix: String = "") {
        self.assembled = assembled
        self.source = source
        self.prefix = prefix
        self.suffix = suffix
    }

    package var sql: String { prefix.isEmpty && suffix.isEmpty ? assembled.sql : prefix + assembled.sql + suffix }

    /// An engine's error with its position in the client's text.
    package func located(_ error: LeibrixError) -> LeibrixError {
        var error = error
        if let position = error.position {
            let inside = position - prefix.unicodeScalars.count
            error.position = inside >= 1 ? assembled.originalPosition(inside, in: source) : nil
        }
        return error
    }
}

/// A query's calls of functions whose statements its session runs. They are answered between runs of the query.
package protocol SessionCalls: Sendable {
    /// The query has made some.
    var wereMade: Bool { get }
    /// Some have no answer yet, so the session will run the query again itself.
    var awaitAnswers: Bool { get }
    /// Any row may make a call, so the result is fetched whole, up to this size.
    var resultBytesMax: Int { get }
    /// The next run starts with the first answer again.
    func restart()
}

/// One statement for an executor.
package struct EngineRequest: Sendable {
    package var text: EngineText
    package var profile: ExecutionProfile
    package var parameters: QueryParameters
    /// The columns that were described; an answer of other types is an error. nil where nothing was described.
    package var expected: [DataType.Field]?
    /// The snapshot of tables to read at: a TableTransaction's, or 0 where none are read.
    package var scanToken: UInt64 = 0
    /// now(): when the client's transaction began.
    package var momentMicros: Int64 = 0
    /// The same text and values at the same moment have the same answer, whoever asks.
    package var isRepeatable = false
    /// The session's number, for the functions that it calls.
    package var session: Int32 = 0
    package var replay: Replay?
    package var calls: (any SessionCalls)?
    var replan = ReplanOptions()
    /// A cached plan must not be used.
    var plansAnew: Bool = false
    /// Throws where the user may not read what the plan turns out to; nil for an administrator.
    package var requireReadable: (@Sendable (ReferencedObjects) throws(LeibrixError) -> Void)?
    /// Of a query that reads datasets, or aggregates a large table.
    package var routed: RoutedQuery?
    var observed: ObservedRun?
    /// nil unless the session's row policies have values of the session.
    package var policySlots: PolicySlots?
    /// Set if a generic plan may answer: the session's profile, whichever plan its shape has chosen.
    var genericProfile: GenericProfile?
    /// Set if a `PlanCheck` may follow. Other relations that are no datasets may change between two runs.
    package var isTable: (@Sendable (QueryFacts.Relation) -> Bool)?

    package init(
        text: EngineText, profile: ExecutionProfile, parameters: [Int: (value: Value, type: DataType)],
        expected: [DataType.Field]?, scanToken: UInt64 = 0,
        requireReadable: (@Sendable (ReferencedObjects) throws(LeibrixError) -> Void)? = nil
    ) {
        (self.text, self.profile, self.parameters, self.expected) = (text, profile, parameters, expected)
        (self.scanToken, self.requireReadable) = (scanToken, requireReadable)
    }
}
