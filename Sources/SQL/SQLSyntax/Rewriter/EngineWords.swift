package import Base

/// What PostgreSQL's names and operators are in a text for the engine, whichever grammar has read the client's.
package enum EngineWords {
    /// Session functions that stand without brackets.
    package static let sessionValues: [String: SessionReference] = [
        "current_user": .currentUser, "session_user": .sessionUser, "current_role": .currentUser, "user": .currentUser,
        "current_catalog": .currentDatabase, "current_schema": .currentSchema,
    ]

    /// And those called with none or constant arguments.
    package static let sessionCalls: [String: SessionReference] = [
        "current_database": .currentDatabase, "current_schema": .currentSchema, "version": .version,
        "pg_backend_pid": .backendPID, "txid_current": .transactionID, "pg_current_xact_id": .transactionID,
        "pg_postmaster_start_time": .postmasterStart, "pg_conf_load_time": .postmasterStart,
        "pg_my_temp_schema": .temporarySchema, "pg_trigger_depth": .triggerDepth,
    ]

    package static let settingCalls: Set<String> = ["current_schemas", "current_setting", "set_config"]

    /// Functions whose answer depends on the session's schemas, which are put before their arguments.
    package static let withSearchPath: Set<String> = [
        "pg_table_is_visible", "pg_type_is_visible", "pg_function_is_visible", "format_type", "to_regtype", "pg_get_constraintdef", "pg_get_triggerdef",
        "pg_get_viewdef", "pg_get_expr",
    ]

    /// Functions that take the name of a relation first.
    package static let ofRelations: Set<String> = [
        "to_regclass", "pg_get_serial_sequence", "pg_relation_size", "pg_total_relation_size", "pg_table_size", "pg_indexes_size",
        "pg_partition_ancestors", "pg_get_viewdef",
    ]

    package static let sessionRelations: [String: SessionReference] = [
        "pg_prepared_statements": .preparedStatements, "pg_cursors": .cursors,
    ]

    /// Functions that the server does for the session that calls them.
    package static let servedCalls: Set<String> = [
        "nextval", "currval", "setval", "lastval", "pg_notify", "pg_advisory_lock", "pg_advisory_lock_shared", "pg_advisory_xact_lock",
        "pg_advisory_xact_lock_shared", "pg_try_advisory_lock", "pg_try_advisory_lock_shared", "pg_try_advisory_xact_lock",
        "pg_try_advisory_xact_lock_shared", "pg_advisory_unlock", "pg_advisory_unlock_shared", "pg_advisory_unlock_all", "pg_listening_channels",
        "pg_cancel_backend", "pg_terminate_backend", "pg_promote",
    ]

    /// PostgreSQL's match operators, as a whole match of `prefix` + pattern + ').*' .
    package static let patterns: [String: (symbol: String, prefix: String)] = [
        "~": ("~", "(?s).*(?:"), "!~": ("!~", "(?s).*(?:"), "~*": ("~", "(?si).*(?:"), "!~*": ("!~", "(?si).*(?:"),
    ]

    /// Operators that the engine's grammar lacks, or binds weaker than OR, as it takes them: ? is !, # is ~, behind a backtick.
    package static let operators = [
        "->": "`-> ", "->>": "`->> ", "#>": "`~> ", "#>>": "`~>> ", "#-": "`~- ", "?": "`! ", "?|": "`!| ", "?&": "`!& ", "#": "`~ ", "@?": "`@! ",
    ]

    /// By the word or operator; the kind of match that the engine's operator has behind its backtick.
    package static let matches: [String: (negates: Bool, symbol: String)] = [
        "like": (false, "%"), "ilike": (false, "%%"), "~~": (false, "%"), "~~*": (false, "%%"), "!~~": (true, "%"), "!~~*": (true, "%%"),
        "~": (false, "~%"), "~*": (false, "~%%"), "!~": (true, "~%"), "!~*": (true, "~%%"),
    ]

    /// Functions of several rows, and the one that gives their list.
    package static let sets = [
        "regexp_split_to_table": "regexp_split_to_array", "string_to_table": "string_to_array",
        "pg_partition_ancestors": "partition_ancestors",
    ]

    package static let setFunctions: Set<String> = Set(
        ["generate_series", "unnest", "generate_subscripts"]
            + ["json", "jsonb"].flatMap { ["\($0)_array_elements", "\($0)_array_elements_text", "\($0)_object_keys"] })

    package static let renamed = [
        "json_agg": "json_group_array", "json_object_agg": "json_group_object",
    ]

    /// By the function's name: whether a value has many records, and the type of its parts.
    package static let records: [String: (isSet: Bool, type: String)] = [
        "json_to_record": (false, "json"), "jsonb_to_record": (false, "jsonb"), "json_to_recordset": (true, "json"), "jsonb_to_recordset": (true, "jsonb"),
    ]

    /// _int4 is what pg_type calls integer[].
    package static let elements: Set<String> = [
        "bool", "int2", "int4", "int8", "float4", "float8", "numeric", "text", "varchar", "bpchar", "name", "bytea", "date", "time", "timetz", "timestamp", "timestamptz",
        "interval", "uuid", "json", "jsonb",
    ]

    /// The name that the type oid has for the engine, whose own type of that name is a plain BIGINT.
    package static let oidType = "object_number"

    /// Collations that order as the engine does by itself.
    package static let byteOrders: Set = ["default", "C", "POSIX", "c", "posix", "C.UTF-8", "C.utf8"]

    /// The engine's functions in whose arguments `->` may begin a lambda.
    package static let takesLambda = Set(["transform", "apply", "filter", "reduce"].flatMap { [$0, "list_" + $0, "array_" + $0] })

    /// Whether the engine knows the type as "schema.name".
    package static func isUsers(type name: String, in schema: String, _ database: String) -> Bool {
        !schema.hasPrefix("pg_") && !["main", "information_schema", database].contains(schema) && !["hstore", "citext"].contains(name)
    }

    /// has_table_privilege(table, privilege) and its kin, before whose arguments the user belongs.
    package static func asksOfUser(_ function: String, count: @autoclosure () -> Int) -> Bool {
        if function == "row_security_active" { return count() == 1 }
        return (function == "pg_has_role" || function.hasPrefix("has_") && function.hasSuffix("_privilege"))
            && count() == (function == "has_column_privilege" ? 3 : 2)
    }

    /// One of `settingCalls`. nil where not all of its `count` arguments are constants, or the call `isDeferred`.
    package static func setting(
        _ function: String, count: Int, constants: [SessionReference.Argument], isDeferred: Bool
    ) throws(LeibrixError) -> SessionReference? {
        guard count == (function == "set_config" ? 3 : 1) || (function, count) == ("current_setting", 2) else {
            throw LeibrixError(
                .undefinedFunction, "function \(function) does not take \(count) arguments",
                hint: "current_setting(name [, missing_ok]), set_config(name, value, is_local), current_schemas(implicit).")
        }
        switch (function, constants.count == count && !isDeferred ? count : 0) {
        case ("current_schemas", _):
            guard case .text(let flag)? = constants.first else { throw LeibrixError(.notSupported, "current_schemas() takes a constant", hint: "Write true or false.") }
            return .currentSchemas(flag == "true" || flag == "t")
        case ("current_setting", 1): return .currentSetting(constants[0], missingOK: false)
        case ("current_setting", 2) where [.text("true"), .text("false")].contains(constants[1]):
            return .currentSetting(constants[0], missingOK: constants[1] == .text("true"))
        case ("set_config", 3): return .setConfig(constants[0], value: constants[1], isLocal: constants[2])
        default: return nil
        }
    }

    /// '\xDEADBEEF' as the engine's '\xDE\xAD\xBE\xEF'.
    package static func bytesConstant(_ string: String) -> String? {
        guard string.hasPrefix("\\x"), string.utf8.count % 2 == 0 else { return nil }
        let digits = Array(string.utf8.dropFirst(2))
        guard digits.allSatisfy({ Character(Unicode.Scalar($0)).isHexDigit }) else { return nil }
        var result = "'"
        for index in stride(from: 0, to: digits.count, by: 2) {
            result += "\\x" + String(decoding: digits[index...index + 1], as: UTF8.self)
        }
        return result + "'::BLOB"
    }
}

extension SQLText {
    /// Whether the column of a function in FROM is asked for by the name that it has in DuckDB.
    package func namesColumn(of function: String) -> Bool {
        tokens.indices.contains { (isWord(tokens[$0], function) || function.hasPrefix("json") && isWord(tokens[$0], "value")) && token(at: $0 + 1).kind != .leftParen }
    }
}
