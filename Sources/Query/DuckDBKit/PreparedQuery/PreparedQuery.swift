public import Base
internal import CDuckDB
public import Columnar
internal import Platform

/// A planned statement of one connection. DuckDB plans it again by itself when what it names has changed.
@safe
public struct PreparedQuery: ~Copyable {
    let handle: duckdb_prepared_statement
    public let sql: String
    let watch: LockWatch

    init(taking handle: duckdb_prepared_statement, sql: String, _ watch: LockWatch) {
        self.watch = watch
        unsafe self.handle = unsafe handle
        self.sql = sql
    }

    deinit {
        var handle: duckdb_prepared_statement? = unsafe handle
        unsafe duckdb_destroy_prepare(&handle)
    }

    /// One type a parameter, nil where the statement leaves it open.
    public var parameterTypes: [DataType?] {
        let count = unsafe duckdb_nparams(handle)
        return (0..<count).map { index in
            guard let type = unsafe duckdb_param_logical_type(handle, index + 1) else { return nil }
            let dataType = unsafe LogicalType(taking: type).dataType
            if case .other = dataType { return nil }
            return dataType == .null ? nil : dataType
        }
    }

    /// The parameters' names in the order of `parameterTypes` ("1", "2" for $1, $2).
    public var parameterNames: [String] {
        unsafe (0..<duckdb_nparams(handle)).map { index in
            guard let name = unsafe duckdb_parameter_name(handle, index + 1) else { return "" }
            defer { unsafe duckdb_free(UnsafeMutableRawPointer(mutating: name)) }
            return unsafe String(cString: name)
        }
    }

    /// The result's columns; nil when they depend on parameters whose types are open.
    public var columns: [DataType.Field]? {
        let count = unsafe duckdb_prepared_statement_column_count(handle)
        var fields: [DataType.Field] = []
        for index in 0..<count {
            guard let type = unsafe duckdb_prepared_statement_column_logical_type(handle, index),
                let name = unsafe duckdb_prepared_statement_column_name(handle, index)
            else { return nil }
            defer { unsafe duckdb_free(UnsafeMutableRawPointer(mutating: name)) }
            let dataType = unsafe LogicalType(taking: type).dataType
            if dataType == .other("UNKNOWN") { return nil }
            unsafe fields.append(DataType.Field(String(cString: name), dataType))
        }
        return fields
    }

    public var kind: StatementKind { unsafe StatementKind(duckdb_prepared_statement_type(handle)) }

    /// Binds the parameter at `index`, counted from 0 in the order of `parameterTypes`. `type` is what the statement was
    /// planned for, if known: bound in it, the statement need not be planned again.
    public func bind(_ index: Int, _ value: Value, as type: DataType? = nil) throws(LeibrixError) {
        let made = if let type { try BoundValue(value, as: type) } else { try BoundValue(value) }
        guard unsafe duckdb_bind_value(handle, idx_t(index + 1), made.handle) == DuckDBSuccess else {
            let message = unsafe duckdb_prepare_error(handle).map { unsafe String(cString: $0) }
            if let message { throw .duckDB(message, sql: sql) }
            throw LeibrixError(
                .undefinedParameter, "there is no parameter $\(index + 1)",
                hint: "The statement has \(unsafe duckdb_nparams(handle)) parameters.")
        }
    }

    /// Has a SELECT planned once for all values of its parameters, if it reads at most `rowsMax` rows of relations: DuckDB plans it
    /// anew for each execution otherwise. To be called before each execution, with `version` 0 first and then as it was left. False
    /// where the statement is better planned for its values.
    public func planOpen(rowsMax: Int, _ version: inout UInt64) -> Bool { unsafe lbx_prepared_plan(handle, UInt64(rowsMax), &version) }

    /// Gives back the memory of the last run, after `Connection.endQuery`. The plan stays.
    package func settle() { unsafe lbx_prepared_settle(handle) }

    /// Does now the bind that `execute` would do, and returns whether that needs none any more. The plan survives changes
    /// of the catalog that leave `kept` alone.
    package func rebind(keeping kept: Dependencies?, mayReplace: Bool) -> Bool {
        watch.willTake()
        defer { watch.didGive() }
        return withExtendedLifetime(kept) { unsafe lbx_prepared_bind(handle, kept?.handle, mayReplace) }
    }

    /// The statement is bound again before it runs.
    package func expire() { unsafe lbx_prepared_expire(handle) }

    /// It was just prepared, and reads the clock. It runs without another bind until it is expired.
    package func keepMoment() { unsafe lbx_prepared_keep_moment(handle) }

    /// Makes it the plan of all patches. Returns the name of their key, which is empty without one; nil if it cannot serve.
    package func keep(for patcher: Patcher) -> String? {
        unsafe lbx_patcher_keep_plan(patcher.handle, handle).map { unsafe String(cString: $0) }
    }

    /// Runs the statement with what is bound.
    public func execute(streaming: Bool = false) throws(LeibrixError) -> QueryResult {
        unsafe try result { unsafe lbx_prepared_execute(handle, streaming, $0, &$1) }
    }

    func result(of run: (lbx_idle, inout duckdb_result) -> duckdb_state) throws(LeibrixError) -> QueryResult {
        watch.willTake()
        defer { watch.didGive() }
        var result = unsafe duckdb_result()
        let state: duckdb_state = unsafe run({ IdleWait.pause(idleMicros: Int($0)) }, &result)
        guard state == DuckDBSuccess else {
            defer { unsafe duckdb_destroy_result(&result) }
            let message = unsafe duckdb_result_error(&result).map { unsafe String(cString: $0) }
            throw .duckDB(message ?? "the statement failed", sql: sql)
        }
        return unsafe QueryResult(taking: result, sql: sql, watch)
    }
}

/// What a statement does, as far as a caller acts on it.
public enum StatementKind: Sendable, Hashable {
    case select, explain, insert, update, delete, copy, transaction, set, other

    init(_ type: duckdb_statement_type) {
        self =
            switch type {
            case DUCKDB_STATEMENT_TYPE_SELECT: .select
            case DUCKDB_STATEMENT_TYPE_EXPLAIN: .explain
            case DUCKDB_STATEMENT_TYPE_INSERT: .insert
            case DUCKDB_STATEMENT_TYPE_UPDATE: .update
            case DUCKDB_STATEMENT_TYPE_DELETE: .delete
            case DUCKDB_STATEMENT_TYPE_COPY: .copy
            case DUCKDB_STATEMENT_TYPE_TRANSACTION: .transaction
            case DUCKDB_STATEMENT_TYPE_SET, DUCKDB_STATEMENT_TYPE_VARIABLE_SET: .set
            default: .other
            }
    }
}
