// A session as MySQL's SQL sees it: its database and its @@variables.
internal import Base

struct SessionState {
    static let version = "8.0.36-Leibrix"
    static let defaultSchema = "public"
    private static let isolationLevels = ["READ-UNCOMMITTED", "READ-COMMITTED", "REPEATABLE-READ", "SERIALIZABLE"]
    private static let synonyms = ["tx_isolation": "transaction_isolation", "tx_read_only": "transaction_read_only"]
    /// Besides ANSI_QUOTES, those that bear only on writes or say what holds anyway.
    private static let modes = Parser.words(
        """
        ANSI_QUOTES ONLY_FULL_GROUP_BY STRICT_TRANS_TABLES STRICT_ALL_TABLES NO_ZERO_IN_DATE NO_ZERO_DATE TRADITIONAL
        ERROR_FOR_DIVISION_BY_ZERO NO_ENGINE_SUBSTITUTION NO_AUTO_VALUE_ON_ZERO IGNORE_SPACE ALLOW_INVALID_DATES
        """)
    private static let defaults = [
        "auto_increment_increment": "1", "autocommit": "1", "character_set_client": "utf8mb4",
        "character_set_connection": "utf8mb4", "character_set_database": "utf8mb4", "character_set_results": "utf8mb4",
        "character_set_server": "utf8mb4", "character_set_system": "utf8mb4", "collation_connection": "utf8mb4_bin",
        "collation_database": "utf8mb4_bin", "collation_server": "utf8mb4_bin", "default_storage_engine": "Leibrix",
        "default_week_format": "0", "div_precision_increment": "4", "init_connect": "", "interactive_timeout": "28800",
        "license": "", "lower_case_table_names": "0", "max_allowed_packet": String(MySQLLimits.packetBytesMax),
        "max_execution_time": "0", "net_buffer_length": "16384", "net_write_timeout": "600", "performance_schema": "0",
        "query_cache_size": "0", "query_cache_type": "OFF", "read_only": "1", "sql_auto_is_null": "0",
        "sql_mode": "ONLY_FULL_GROUP_BY", "sql_quote_show_create": "1", "sql_select_limit": String(UInt64.max),
        "system_time_zone": "UTC", "time_zone": "SYSTEM", "transaction_isolation": "READ-COMMITTED",
        "transaction_read_only": "1", "version": version, "version_compile_os": "Linux",
        "version_comment": "Leibrix: read-only, text compares as utf8mb4_bin", "wait_timeout": "28800",
    ]

    var user = ""
    var connectionID: UInt32 = 0
    var schema = defaultSchema
    /// Of the last statement, for SHOW WARNINGS.
    var lastError: LeibrixError?
    var lastWarnings: [LeibrixError] = []
    private(set) var variables = defaults {
        didSet { (isAutocommit, idleSeconds) = (variables["autocommit"] == "1", number("wait_timeout")) }
    }
    private(set) var isAutocommit = true
    private(set) var idleSeconds: UInt64 = 28_800

    var hasANSIQuotes: Bool { variables["sql_mode"]?.contains("ANSI_QUOTES") == true }

    func number(_ name: String) -> UInt64 { variables[name].flatMap { UInt64($0) } ?? 0 }

    private static func known(_ written: String) throws(LeibrixError) -> String {
        let name = written.lowercased().parts(between: ".").last ?? ""
        guard defaults[synonyms[name] ?? name] != nil else {
            throw LeibrixError(
                .undefinedParameter, "Unknown system variable '\(name)'", hint: "SHOW VARIABLES lists them.")
        }
        return synonyms[name] ?? name
    }

    func term(ofVariable name: String) throws(LeibrixError) -> Term {
        let value = (name.lowercased().hasPrefix("global.") ? Self.defaults : variables)[try Self.known(name)] ?? ""
        return UInt64(value) == nil ? Term(string: value) : Term(number: value)
    }

    func term(ofFunction name: String) -> Term? {
        switch name {
        case "DATABASE", "SCHEMA": Term(string: schema)
        case "USER", "CURRENT_USER", "SESSION_USER", "SYSTEM_USER": Term(string: user + "@%")
        case "VERSION": Term(string: Self.version)
        case "CONNECTION_ID": Term(number: String(connectionID))
        default: nil
        }
    }

    /// nil is the default. Returns what the engine's session must run for it. A variable that has no effect here can
    /// be set only to the value that it has.
    mutating func set(_ written: String, to given: String?) throws(LeibrixError) -> String? {
        let name = try Self.known(written)
        var value = given ?? Self.defaults[name] ?? ""
        value = ["ON": "1", "TRUE": "1", "OFF": "0", "FALSE": "0"][value.uppercased()] ?? value
        var (isValid, sql) = (true, String?.none)
        switch name {
        case "character_set_client", "character_set_connection", "character_set_results":
            (isValid, value) = (value.lowercased().hasPrefix("utf8"), "utf8mb4")
        case "autocommit": isValid = value == "0" || value == "1"
        case "sql_select_limit": isValid = UInt64(value) != nil
        case "wait_timeout", "net_write_timeout": isValid = UInt32(value) ?? 0 > 0
        case "max_execution_time":
            (isValid, sql) = (UInt32(value) != nil, "SET statement_timeout = \(value == "0" ? "DEFAULT" : value)")
        case "transaction_isolation":
            (isValid, value) = (Self.isolationLevels.contains(value.uppercased()), value.uppercased())
        case "sql_mode":
            let modes = Set(value.uppercased().parts(between: ","))
            (isValid, value) = (modes.isSubset(of: Self.modes), modes.sorted().joined(separator: ","))
        case "time_zone":
            let zone = sqlString(value.uppercased() == "SYSTEM" ? "UTC" : value)
            isValid = !value.utf8.contains(0)
            sql =
                "SET TIME ZONE "
                + (DateFunctions.offsetMinutes(value) == nil ? zone : "INTERVAL \(zone) HOUR TO MINUTE")
        default: isValid = value == variables[name]
        }
        guard isValid else { throw .unsupported("\(name) = '\(given ?? value)'") }
        variables[name] = value
        return sql
    }
}
