public import Base
package import CDuckDB
public import Columnar
internal import Platform

/// One connection: used by one thread at a time, interrupted and watched from any.
///
/// Every call blocks; call it on a `BlockingPool`.
@safe
public final class Connection: @unchecked Sendable {
    package let handle: duckdb_connection
    let database: Database
    /// The engine holds a lock of the connection's while it works for it, and may call back meanwhile.
    let watch = LockWatch()
    /// The C side calls it without a reference of its own.
    var admission: AggregateAdmission?
    /// Of `setMoment`.
    package internal(set) var momentMicros: Int64 = 0

    package init(taking handle: duckdb_connection, of database: Database) {
        unsafe self.handle = unsafe handle
        self.database = database
    }

    deinit {
        var handle: duckdb_connection? = unsafe handle
        unsafe duckdb_disconnect(&handle)
    }

    /// Runs one or more statements for their effect.
    public func execute(_ sql: String) throws(LeibrixError) {
        revive()
        watch.willTake()
        defer { watch.didGive() }
        var result = unsafe duckdb_result()
        let state = unsafe duckdb_query(handle, sql, &result)
        defer { unsafe duckdb_destroy_result(&result) }
        guard state == DuckDBSuccess else {
            throw .duckDB(unsafe String(cString: duckdb_result_error(&result)), sql: sql)
        }
    }

    /// Plans one statement, read in the connection's dialect. Throws for none and for several.
    public func prepare(_ sql: String) throws(LeibrixError) -> PreparedQuery { try prepare(sql, ReplanOptions()) }

    package func prepare(_ sql: String, _ replan: ReplanOptions) throws(LeibrixError) -> PreparedQuery {
        revive()
        watch.willTake()
        defer { watch.didGive() }
        var statement: duckdb_prepared_statement?
        let state = unsafe lbx_prepare(
            handle, sql, lbx_replan_options(widens: replan.widens, guards: replan.guards), &statement)
        guard state == DuckDBSuccess, let made = unsafe statement else {
            defer { unsafe duckdb_destroy_prepare(&statement) }
            let message = unsafe duckdb_prepare_error(statement).map { unsafe String(cString: $0) }
            throw .duckDB(message ?? "the statement cannot be planned", sql: sql)
        }
        return unsafe PreparedQuery(taking: made, sql: sql, watch)
    }

    /// Runs one statement. A streaming result is pulled from the running query and must be drained or dropped before the
    /// connection's next use; otherwise all rows are there when this returns.
    public func query(_ sql: String, _ parameters: [Value] = [], streaming: Bool = false) throws(LeibrixError) -> QueryResult {
        let statement = try prepare(sql)
        for (index, value) in parameters.enumerated() { try statement.bind(index, value) }
        return try statement.execute(streaming: streaming)
    }

    /// All rows of a small result.
    public func rows(_ sql: String, _ parameters: [Value] = []) throws(LeibrixError) -> [[Value]] {
        var result = try query(sql, parameters)
        var rows: [[Value]] = []
        while let batch = try result.next() {
            for row in 0..<batch.rowCount { rows.append(batch.row(row)) }
        }
        return rows
    }

    /// Lets the instance go on after a statement ended with an internal error, which would otherwise stop all that come after it.
    /// `execute` and `prepare` do so by themselves; whoever runs a plan that is there calls it.
    public func revive() {
        if unsafe lbx_connection_revive(handle) { Log.error("duckdb.revived") }
    }

    /// Bytes of large constants that the engine has computed for plans since the last call: repeat('x', 1000000) is one.
    public func takePlanConstants() -> Int { unsafe Int(clamping: lbx_connection_take_constants(handle)) }

    /// Ends the running statement with an error. Any thread.
    public func interrupt() { unsafe duckdb_interrupt(handle) }

    /// Stops the query of a result that was not read to its end, and frees its snapshot and working memory.
    package func endQuery() {
        watch.willTake()
        defer { watch.didGive() }
        unsafe lbx_connection_end_query(handle)
    }

    /// How far the running statement is, 0 to 1, or nil when it cannot tell. Any thread.
    public var progress: (fraction: Double, rowsDone: UInt64, rowsTotal: UInt64)? {
        let progress = unsafe duckdb_query_progress(handle)
        guard progress.percentage >= 0 else { return nil }
        return (progress.percentage / 100, progress.rows_processed, progress.total_rows_to_process)
    }

    /// The relations a statement names, as written; qualified names keep their qualifiers and quotes.
    /// Throws for a statement whose relations must be known to be read (a JOIN .. USING over unknown ones).
    public func tableNames(of sql: String, qualified: Bool = true) throws(LeibrixError) -> [String] {
        guard var list = unsafe duckdb_get_table_names(handle, sql, qualified) else {
            throw LeibrixError(.syntax, "the statement cannot be parsed")
        }
        defer { unsafe destroy(&list) }
        return unsafe (0..<duckdb_get_list_size(list)).map { index in
            var item: duckdb_value? = unsafe duckdb_get_list_child(list, index)
            defer { unsafe duckdb_destroy_value(&item) }
            guard let text = unsafe duckdb_get_varchar(item) else { return "" }
            defer { unsafe duckdb_free(text) }
            return unsafe Self.withoutAlias(String(cString: text))
        }
    }

    /// DuckDB spells a relation as in a FROM clause: `name AS alias` where it has one. Quoted names may hold spaces.
    private static func withoutAlias(_ relation: String) -> String {
        var isQuoted = false
        let scalars = relation.unicodeScalars
        for index in scalars.indices {
            if scalars[index] == "\"" { isQuoted.toggle() }
            if scalars[index] == " ", !isQuoted { return String(scalars[..<index]) }
        }
        return relation
    }

    /// Loads an extension file. Nothing is fetched.
    public func loadExtension(_ path: String) throws(LeibrixError) {
        try execute("LOAD \(Value.string(path).duckDBLiteral)")
    }

    private func destroy(_ value: inout duckdb_value) {
        var value: duckdb_value? = unsafe value
        unsafe duckdb_destroy_value(&value)
    }
}
