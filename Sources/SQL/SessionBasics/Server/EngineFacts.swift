internal import Analyzer
package import Base
internal import Columnar
package import DuckDBKit

/// What the server learns of its engine when it starts, and the locks it puts on it.
package struct EngineFacts: Sendable {
    package let zones: TimeZoneNames
    /// Functions, in lower case, whose answer may change while nothing else does.
    package let volatileNames: Set<String>
    /// Those of PostgreSQL's functions that the engine has.
    package let builtInNames: Set<String>

    /// What stays open of the engine's settings: what executors apply, and a tenant's bounds. Statements of clients reach none.
    private static let open = [
        "search_path", "schema", "TimeZone", "memory_limit", "threads", "enable_progress_bar", "enable_progress_bar_print", "progress_bar_time",
    ]

    /// `own` are the names of users' functions.
    package init(_ database: Database, watching watched: some Sequence<String>, own: Set<String>) throws(LeibrixError) {
        let connection = try database.connect()
        zones = TimeZoneNames(try connection.rows("SELECT name FROM pg_timezone_names()").compactMap(\.first?.text))
        let functions = try connection.rows(
            """
            SELECT DISTINCT lower(function_name), stability IS DISTINCT FROM 'CONSISTENT' AND function_type = 'scalar'
            FROM duckdb_functions()
            """)
        volatileNames = Self.knownVolatile.union(functions.filter { $0[1] == .boolean(true) }.compactMap { $0[0].text })
        builtInNames = Set(functions.compactMap { $0[0].text }.filter(Namespace.isBuiltIn)).subtracting(own)
        try connection.hidePaths()
        for name in watched { try connection.watch(function: name) }
        try Self.lock(connection)
    }

    /// Words that are volatile without being functions, and functions that read the system's state.
    private static let knownVolatile: Set<String> = [
        "current_date", "current_time", "current_timestamp", "localtime", "localtimestamp", "now", "today", "random", "uuid",
        "gen_random_uuid", "nextval", "currval", "regclass", "regtype", "regproc", "regprocedure", "regnamespace", "regrole",
        "regoper", "regoperator", "format_type", "obj_description", "col_description", "shobj_description", "to_regclass",
        "to_regtype", "to_regnamespace", "to_regproc", "to_regrole", "age", "query", "query_table", "getvariable", "tablesample",
        "sample", "using", "clock_timestamp", "statement_timestamp", "timeofday",
    ]

    /// Idempotent: an instance that is locked already stays so.
    private static func lock(_ connection: Connection) throws(LeibrixError) {
        let locked = try connection.rows("SELECT value FROM duckdb_settings() WHERE name = 'lock_configuration'")
        guard locked.first?.first?.text != "true" else { return }
        try connection.execute("SET allowed_configs = [\(open.map { Value.string($0).duckDBLiteral }.joined(separator: ", "))]")
        try connection.execute("SET enable_external_access = false")
        try connection.execute("SET lock_configuration = true")
    }
}
