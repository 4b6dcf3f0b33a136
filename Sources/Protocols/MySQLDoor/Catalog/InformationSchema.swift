// MySQL's information_schema as subqueries of the engine's catalog. They run as the user, so its rights apply.
internal import Base

enum InformationSchema {
    static let keywordColumns = Parser.words(
        "is_nullable table_type data_type column_key extra constraint_type index_name variable_name")

    static func contains(_ path: [String], _ state: SessionState) -> Bool {
        (path.dropLast().last ?? state.schema).lowercased() == "information_schema"
    }

    /// What stands in the engine's FROM for a table that the client names.
    static func source(_ path: [String], _ state: SessionState) throws(LeibrixError) -> String {
        guard contains(path, state) else {
            // The search path has the session's database.
            return path.map(sqlIdentifier).joined(separator: ".")
        }
        let name = path[path.count - 1].lowercased()
        guard let sql = views[name] ?? sessionView(name, state) else {
            throw .unsupported("information_schema.\(name)")
        }
        return "(\(sql))"
    }

    private static func sessionView(_ name: String, _ state: SessionState) -> String? {
        switch name {
        case "session_variables":
            let rows = state.variables.sorted(by: <).map { "(\(sqlString($0)), \(sqlString($1)))" }
            return "SELECT * FROM (VALUES \(rows.joined(separator: ", "))) v (variable_name, variable_value)"
        case "session_warnings" where !state.lastWarnings.isEmpty:
            // ER_SIGNAL_WARN, the number of a warning that MySQL itself does not know.
            let rows: [String] = state.lastWarnings.map { "('Warning', 1642, \(sqlString($0.message)))" }
            return "SELECT * FROM (VALUES \(rows.joined(separator: ", "))) v (level, code, message)"
        case "session_errors", "session_warnings":
            guard let error = state.lastError else { return empty("level code message") }
            return "SELECT 'Error' AS level, \(error.mysqlNumber.code) AS code, \(sqlString(error.message)) AS message"
        default: return nil
        }
    }

    private static func nulls(_ names: String, _ type: String = "VARCHAR") -> String {
        names.split(whereSeparator: \.isWhitespace).map { "CAST(NULL AS \(type)) AS \($0)" }.joined(separator: ", ")
    }

    private static func empty(_ names: String) -> String { "SELECT \(nulls(names)) WHERE false" }

    private static let views = [
        "tables": tables, "columns": columns, "statistics": statistics, "key_column_usage": keyColumns,
        "table_definitions": definitions,
        "schemata": """
        SELECT 'def' AS catalog_name, schema_name, 'utf8mb4' AS default_character_set_name,
          'utf8mb4_bin' AS default_collation_name, \(nulls("sql_path"))
        FROM information_schema.schemata WHERE NOT starts_with(schema_name, 'pg_')
        """,
        "views": """
        SELECT 'def' AS table_catalog, table_schema, table_name, view_definition, check_option, 'NO' AS is_updatable
        FROM information_schema.views WHERE table_schema \(isShown)
        """,
        "table_constraints": """
        SELECT 'def' AS constraint_catalog, constraint_schema, constraint_name, table_schema, table_name,
          constraint_type, 'YES' AS enforced
        FROM (\(keyColumns)) k WHERE ordinal_position = 1
        """,
        "referential_constraints": """
        SELECT 'def' AS constraint_catalog, constraint_schema, constraint_name, unique_constraint_schema,
          unique_constraint_name, match_option, update_rule, delete_rule, table_name, referenced_table_name
        FROM information_schema.referential_constraints
        JOIN (\(keyColumns)) k USING (constraint_schema, constraint_name) WHERE ordinal_position = 1
        """,
        "table_privileges": """
        SELECT grantee, 'def' AS table_catalog, table_schema, table_name, privilege_type, is_grantable
        FROM information_schema.table_privileges WHERE privilege_type = 'SELECT'
        """,
        "collations": """
        SELECT 'utf8mb4_bin' AS collation_name, 'utf8mb4' AS character_set_name, 46 AS id, 'Yes' AS is_default,
          'Yes' AS is_compiled, 1 AS sortlen, 'NO PAD' AS pad_attribute
        """,
        "character_sets": """
        SELECT 'utf8mb4' AS character_set_name, 'utf8mb4_bin' AS default_collate_name, 'UTF-8' AS description,
          4 AS maxlen
        """,
        "engines": "SELECT 'Leibrix' AS engine, 'DEFAULT' AS support, 'Read-only' AS comment, 'YES' AS transactions",
        "session_status": """
        SELECT 'Uptime' AS variable_name,
          CAST(CAST(epoch(now()) - epoch(pg_postmaster_start_time()) AS BIGINT) AS VARCHAR) AS variable_value
        """,
        // No routine can be called over this protocol.
        "routines": empty("specific_name routine_catalog routine_schema routine_name routine_type routine_comment"),
        "parameters": empty(
            """
            specific_catalog specific_schema specific_name ordinal_position parameter_mode parameter_name data_type \
            character_maximum_length character_octet_length numeric_precision numeric_scale datetime_precision \
            character_set_name collation_name dtd_identifier routine_type
            """),
        "keywords":
            "SELECT unnest([\(Parser.reserved.sorted().map(sqlString).joined(separator: ", "))]) AS word, 1 AS reserved",
    ]

    private static let isShown = "NOT IN ('pg_catalog', 'information_schema')"

    private static let relations = """
        (SELECT c.oid, n.nspname, c.relname, c.relkind, c.reltuples
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f') AND n.nspname \(isShown)
          AND has_any_column_privilege(c.oid, 'SELECT')) r
        """

    private static let tables = """
        SELECT 'def' AS table_catalog, nspname AS table_schema, relname AS table_name,
          CASE WHEN nspname = 'leibrix' THEN 'SYSTEM VIEW' WHEN relkind IN ('v', 'm') THEN 'VIEW'
            ELSE 'BASE TABLE' END AS table_type,
          'Leibrix' AS engine, 10 AS version, 'Dynamic' AS row_format,
          CAST(nullif(reltuples, -1) AS BIGINT) AS table_rows,
          \(nulls("avg_row_length data_length max_data_length index_length data_free auto_increment", "BIGINT")),
          \(nulls("create_time update_time check_time", "TIMESTAMP")), 'utf8mb4_bin' AS table_collation,
          \(nulls("checksum")), '' AS create_options, coalesce(d.description, '') AS table_comment
        FROM \(relations) LEFT JOIN pg_catalog.pg_description d ON d.objoid = r.oid AND d.objsubid = 0
        """

    private static let columns = """
        SELECT 'def' AS table_catalog, nspname AS table_schema, relname AS table_name, attname AS column_name,
          row_number() OVER (PARTITION BY attrelid ORDER BY attnum) AS ordinal_position, \(nulls("column_default")),
          CASE WHEN attnotnull THEN 'NO' ELSE 'YES' END AS is_nullable, kind AS data_type,
          CASE kind WHEN 'varchar' THEN size WHEN 'text' THEN 65535 END AS character_maximum_length,
          CASE kind WHEN 'varchar' THEN 4 * size WHEN 'text' THEN 65535 END AS character_octet_length,
          CASE kind WHEN 'tinyint' THEN 3 WHEN 'smallint' THEN 5 WHEN 'int' THEN 10 WHEN 'bigint' THEN 19
            WHEN 'float' THEN 12 WHEN 'double' THEN 22 WHEN 'decimal' THEN size >> 16 END AS numeric_precision,
          CASE WHEN kind = 'decimal' THEN size & 65535 WHEN kind LIKE '%int' THEN 0 END AS numeric_scale,
          CASE WHEN kind LIKE '%time%' THEN 6 END AS datetime_precision,
          CASE WHEN kind IN ('varchar', 'text') THEN 'utf8mb4' END AS character_set_name,
          CASE WHEN kind IN ('varchar', 'text') THEN 'utf8mb4_bin' END AS collation_name,
          kind || CASE WHEN kind = 'tinyint' THEN '(1)' WHEN kind = 'varchar' THEN concat('(', size, ')')
            WHEN kind = 'decimal' THEN concat('(', size >> 16, ',', size & 65535, ')')
            WHEN kind LIKE '%time%' THEN '(6)' ELSE '' END AS column_type,
          CASE WHEN list_contains(conkey, attnum) THEN 'PRI' ELSE '' END AS column_key, '' AS extra,
          'select' AS privileges, coalesce(description, '') AS column_comment, '' AS generation_expression
        FROM (
          SELECT nspname, relname, attrelid, attname, attnum, attnotnull, conkey, description,
            CASE WHEN atttypmod >= 4 THEN atttypmod - 4 WHEN atttypid = 1700 THEN (65 << 16) + 30
              ELSE \(ColumnType.textLength) END AS size,
            CASE CAST(atttypid AS BIGINT) \(ColumnType.nameBranches) ELSE 'text' END AS kind
          FROM \(relations) JOIN pg_catalog.pg_attribute ON attrelid = r.oid AND attnum > 0 AND NOT attisdropped
          LEFT JOIN pg_catalog.pg_constraint ON conrelid = r.oid AND contype = 'p'
          LEFT JOIN pg_catalog.pg_description ON objoid = r.oid AND objsubid = attnum) a
        """

    private static let keyColumns = """
        SELECT 'def' AS constraint_catalog, r.nspname AS constraint_schema,
          CASE contype WHEN 'p' THEN 'PRIMARY' ELSE conname END AS constraint_name, 'def' AS table_catalog,
          r.nspname AS table_schema, r.relname AS table_name, a.attname AS column_name,
          list_position(conkey, a.attnum) AS ordinal_position,
          list_position(confkey, fa.attnum) AS position_in_unique_constraint, fn.nspname AS referenced_table_schema,
          f.relname AS referenced_table_name, fa.attname AS referenced_column_name,
          CASE contype WHEN 'p' THEN 'PRIMARY KEY' WHEN 'u' THEN 'UNIQUE' ELSE 'FOREIGN KEY' END AS constraint_type,
          CASE WHEN a.attnotnull THEN '' ELSE 'YES' END AS nullable
        FROM \(relations) JOIN pg_catalog.pg_constraint ON conrelid = r.oid AND contype IN ('p', 'u', 'f')
        JOIN pg_catalog.pg_attribute a ON a.attrelid = r.oid AND list_contains(conkey, a.attnum)
        LEFT JOIN pg_catalog.pg_class f ON f.oid = confrelid
        LEFT JOIN pg_catalog.pg_namespace fn ON fn.oid = f.relnamespace
        LEFT JOIN pg_catalog.pg_attribute fa
          ON fa.attrelid = confrelid AND fa.attnum = confkey[list_position(conkey, a.attnum)]
        """

    private static let statistics = """
        SELECT table_catalog, table_schema, table_name, 0 AS non_unique, table_schema AS index_schema,
          constraint_name AS index_name, ordinal_position AS seq_in_index, column_name, 'A' AS "collation",
          \(nulls("cardinality sub_part packed", "BIGINT")), nullable, 'BTREE' AS index_type, '' AS comment,
          '' AS index_comment, 'YES' AS is_visible, \(nulls("expression"))
        FROM (\(keyColumns)) k WHERE constraint_type <> 'FOREIGN KEY'
        """

    private static func quoted(_ column: String) -> String { "'`' || replace(\(column), '`', '``') || '`'" }

    private static func quotedList(_ column: String) -> String {
        "' (' || string_agg(\(quoted(column)), ', ' ORDER BY ordinal_position) || ')'"
    }

    /// For SHOW CREATE TABLE, in the layout that drivers parse: a line for each column, then one for each key.
    private static let definitions = """
        SELECT table_schema, table_name, 'CREATE TABLE ' || \(quoted("table_name")) || ' (\n  '
          || string_agg(line, ',\n  ' ORDER BY place NULLS LAST, line)
          || '\n) ENGINE=Leibrix DEFAULT CHARSET=utf8mb4 COLLATE=utf8mb4_bin' AS definition
        FROM (
          SELECT table_schema, table_name, ordinal_position AS place, \(quoted("column_name")) || ' ' || column_type
            || CASE is_nullable WHEN 'NO' THEN ' NOT NULL' ELSE ' DEFAULT NULL' END AS line
          FROM (\(columns)) c
          UNION ALL
          SELECT table_schema, table_name, NULL,
            CASE constraint_type WHEN 'PRIMARY KEY' THEN 'PRIMARY KEY'
              WHEN 'UNIQUE' THEN 'UNIQUE KEY ' || \(quoted("constraint_name"))
              ELSE 'CONSTRAINT ' || \(quoted("constraint_name")) || ' FOREIGN KEY' END || \(quotedList("column_name"))
            || coalesce(' REFERENCES '
              || coalesce(\(quoted("nullif(min(referenced_table_schema), table_schema)")) || '.', '')
              || \(quoted("min(referenced_table_name)")) || \(quotedList("referenced_column_name")), '')
          FROM (\(keyColumns)) k GROUP BY table_schema, table_name, constraint_name, constraint_type) l
        GROUP BY table_schema, table_name
        """
}
