public import Base
internal import CDuckDB
internal import Glibc
internal import Synchronization

/// Whose meaning operators and functions have where DuckDB and PostgreSQL differ: division, sum and avg, dates, patterns, jsonb ..
public enum SQLDialect: String, Sendable, Hashable {
    /// DuckDB's in what reads a dataset of that dialect, PostgreSQL's elsewhere.
    case automatic = "auto"
    case postgres
    case duckDB = "duckdb"

    /// At the end of a view's query, it fixes the view's dialect whatever the view reads.
    package var viewMark: String { "\n/* dialect \(rawValue) */" }

    /// nil for a view's query without a mark.
    package init?(markedIn query: String) {
        guard let marked = [Self.postgres, .duckDB].first(where: { query.hasSuffix($0.viewMark) }) else { return nil }
        self = marked
    }
}

/// The order of the numbers in a date such as 1/2/2024, as DateStyle names it.
public enum DayOrder: String, Sendable, Hashable {
    case monthFirst = "MDY"
    case dayFirst = "DMY"
    case yearFirst = "YMD"

    fileprivate var coded: lbx_day_order {
        switch self {
        case .monthFirst: LBX_MONTH_FIRST
        case .dayFirst: LBX_DAY_FIRST
        case .yearFirst: LBX_YEAR_FIRST
        }
    }
}

extension Connection {
    /// Puts PostgreSQL's functions into the instance; once an instance.
    public func installDialect() throws(LeibrixError) {
        let message = unsafe lbx_dialect_install(handle)
        if unsafe message != nil { throw unsafe .taken(message) }
    }

    /// One CREATE MACRO statement, whose body has PostgreSQL's meaning, or a DROP of a macro or type. The macro takes the place of one of its name.
    public func makeDialectMacro(_ statement: String) throws(LeibrixError) {
        let message = unsafe lbx_dialect_macro(handle, statement)
        database.macroChanges.add(1, ordering: .releasing)
        if unsafe message != nil { throw unsafe .taken(message) }
    }

    /// For texts that were written from a tree in PostgreSQL's dialect: their calls stay as they are, and their casts are PostgreSQL's.
    package func setTranslated(_ order: DayOrder) { unsafe lbx_connection_set_dialect(handle, LBX_DIALECT_TRANSLATED, order.coded) }

    /// Changes with the instance's macros. The engine does not plan again for that: whoever keeps plans must.
    public var macroVersion: Int { database.macroChanges.load(ordering: .acquiring) }

    /// What now() is in the engine's transactions from now on, in microseconds since 1970; 0 is when each of them begins.
    public func setMoment(_ micros: Int64) {
        momentMicros = micros
        unsafe lbx_connection_set_moment(handle, micros)
    }

    /// The number of the session whose statement runs.
    public func setSession(_ number: Int32) { setSession(number, replay: nil) }
    package func setSession(_ number: Int32, replay: Replay?) { withExtendedLifetime(replay) { unsafe lbx_connection_set_session(handle, number, replay?.handle) } }

    /// Whether a plan that was made since this was last asked has functions whose statements the session runs.
    package func takeCalls() -> Bool { unsafe lbx_connection_take_calls(handle) }

    /// Functions that take a session's number get the caller's from now on, whatever a text says. Once an instance, when all are registered.
    package func sealSessionFunctions() throws(LeibrixError) {
        guard let message = unsafe lbx_session_functions_seal(handle) else { return }
        defer { unsafe free(message) }
        throw LeibrixError(.internal, unsafe String(cString: message))
    }

    /// The thresholds of pg_trgm's %, <% and <<%.
    public func setLikeness(_ thresholds: SIMD3<Double>) { unsafe lbx_connection_set_likeness(handle, thresholds.x, thresholds.y, thresholds.z) }

    /// For what is planned on this connection from now on. A connection without one reads all as DuckDB does.
    public func setDialect(_ dialect: SQLDialect, _ order: DayOrder = .monthFirst) {
        let dialect =
            switch dialect {
            case .automatic: LBX_DIALECT_AUTO
            case .postgres: LBX_DIALECT_POSTGRES
            case .duckDB: LBX_DIALECT_DUCKDB
            }
        unsafe lbx_connection_set_dialect(handle, dialect, order.coded)
    }

    public enum TreeForm: Sendable {
        /// As the connection's dialect has it.
        case inDialect
        case asWritten
        /// As it is written, without members that are null or empty.
        case sparse
    }

    /// The tree of one query in the form of DuckDB's json_serialize_sql; nil for a text that is none.
    public func tree(of sql: String, _ form: TreeForm = .inDialect) -> String? {
        tree(of: sql, coded: form == .inDialect ? LBX_TREE_IN_DIALECT : form == .sparse ? LBX_TREE_SPARSE : LBX_TREE_AS_WRITTEN)
    }

    /// In the dialect, where numbers keep their own scales inside aggregates, too.
    package func exactTree(of sql: String) -> String? { tree(of: sql, coded: LBX_TREE_EXACT) }

    /// Whether a query makes a text of a number that has the scale of others beside it. False if it cannot be bound.
    package func showsPaddedNumber(_ sql: String) -> Bool { unsafe lbx_shows_padded_number(handle, sql) }

    private func tree(of sql: String, coded form: lbx_tree_form) -> String? {
        guard let text = unsafe lbx_query_tree(handle, sql, form) else { return nil }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }
}
