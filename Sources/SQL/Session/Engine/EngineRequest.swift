internal import Analyzer
internal import Base
internal import Columnar
internal import DuckDBKit
internal import SQLSyntax

/// The settings of a session that an executor must have applied before it runs the session's statements.
struct ExecutionProfile: Hashable, Sendable {
    /// Schemas in order, as DuckDB's search_path takes them; empty leaves the connection's own.
    let searchPath: String
    let timeZone: String
    let dialect: SQLDialect
    /// What 1/2/2024 is: DateStyle's MDY, DMY or YMD.
    let dayOrder: DayOrder
    /// The thresholds of pg_trgm's %, <% and <<%.
    let likeness: SIMD3<Double>
    /// Rows that a statement's scans may read: the tenant's max_scan_rows.
    var scanRowsMax: Int64?
    /// Functions and types as the session's transaction has changed them.
    var drafts: Drafts?
    /// Those of the session's user. They are part of `key`.
    var rowPolicies: [RowPolicy] = []
    /// One spelling of everything that changes answers.
    var key: String

    static let usualLikeness = SIMD3(0.3, 0.6, 0.5)

    init(searchPath: String, timeZone: String, dialect: SQLDialect = .automatic, dayOrder: DayOrder = .monthFirst, likeness: SIMD3<Double>? = nil) {
        self.searchPath = searchPath
        self.timeZone = timeZone
        self.dialect = dialect
        self.dayOrder = dayOrder
        key = "\(searchPath)\u{1}\(timeZone)\u{1}\(dialect.rawValue)\(dayOrder.rawValue)" + (likeness.map { "\($0)" } ?? "")
        self.likeness = likeness ?? Self.usualLikeness
    }

    static func == (a: Self, b: Self) -> Bool { a.key == b.key && a.scanRowsMax == b.scanRowsMax && a.drafts === b.drafts }
    func hash(into hasher: inout Hasher) { hasher.combine(key) }
}

/// A text for the engine with the way back to the client's, for the positions of errors.
struct EngineText: Sendable {
    let assembled: AssembledSQL
    let source: SQLText
    /// Bytes put in front of the text (EXPLAIN, COPY's SELECT) that the client did not write.
    let prefix: String
    let suffix: String

    init(_ assembled: AssembledSQL, source: SQLText, prefix: String = "", suffix: String = "") {
        self.assembled = assembled
        self.source = source
        self.prefix = prefix
        self.suffix = suffix
    }

    var sql: String { prefix.isEmpty && suffix.isEmpty ? assembled.sql : prefix + assembled.sql + suffix }

    /// An engine's error with its position in the client's text.
    func located(_ error: LeibrixError) -> LeibrixError {
        var error = error
        if let position = error.position {
            let inside = position - prefix.unicodeScalars.count
            error.position = inside >= 1 ? assembled.originalPosition(inside, in: source) : nil
        }
        return error
    }
}

/// One statement for an executor.
struct EngineRequest: Sendable {
    var text: EngineText
    var profile: ExecutionProfile
    /// Value and planned type of $n, by number.
    var parameters: [Int: (value: Value, type: DataType)]
    /// The columns that were described; an answer of other types is an error. nil where nothing was described.
    var expected: [DataType.Field]?
    /// The snapshot of tables to read at: a TableTransaction's, or 0 where none are read.
    var scanToken: UInt64 = 0
    /// now(): when the client's transaction began.
    var momentMicros: Int64 = 0
    /// The same text and values at the same moment have the same answer, whoever asks.
    var isRepeatable = false
    /// The session's number, for the functions that it calls.
    var session: Int32 = 0
    var replay: Replay?
    var caution = Caution()
    /// Throws where the user may not read what the plan turns out to; nil for an administrator.
    var requireReadable: (@Sendable (AskedNames) throws(LeibrixError) -> Void)?
}

/// What is known of a statement before it runs.
struct Description: Sendable {
    /// One a parameter, $1 first: what the client's values are of.
    var parameterTypes: [DataType]
    /// What the engine expects for $n, where it is known.
    var bindTypes: [Int: DataType]
    var columns: [DataType.Field]
    /// Parameters that the text must cast, because the engine cannot tell their type.
    var casts: [Int: DataType]
    /// Relations named, as the engine prints them.
    var relations: [String]
    /// What a user must be allowed to read.
    var named = AskedNames()
    /// Whether the answer depends on nothing but text, parameters, settings and the published relations.
    var isCacheable: Bool
    /// Whether it names tables, so that it must be read at a transaction's snapshot.
    var readsTables: Bool
    /// The columns' names on the wire and where they come from, where they are known: one a column.
    var output: [AnalyzedColumn]?
}
