internal import SQLSyntax

extension SettingDefinition {
    package var isList: Bool { if case .list = kind { true } else { false } }

    /// Every setting, by name in lower case.
    package static let table: [String: SettingDefinition] = Dictionary(
        uniqueKeysWithValues: all.map { ($0.name.lowercased(), $0) })

    package static let all: [SettingDefinition] = client + statement + transaction + planner + presets + likeness

    package static let likeness = [("", "%"), ("word_", "<%"), ("strict_word_", "<<%")].enumerated().map {
        place, kind in
        SettingDefinition(
            "pg_trgm.\(kind.0)similarity_threshold", .real(0...1), "\(ExecutionProfile.usualLikeness[place])", "Customized Options",
            "The similarity from which \(kind.1) of two texts is true.")
    }

    /// By their letters and digits alone, as they are compared.
    private static let encodings = [
        "utf8", "unicode", "latin1", "iso88591", "latin2", "iso88592", "latin9", "iso885915", "win1250", "windows1250", "win1251", "windows1251", "win",
        "win1252", "windows1252", "sqlascii",
    ]

    private static let client: [SettingDefinition] = [
        .init("application_name", .text, "", reported: true, "Reporting", "Name shown in leibrix.sessions."),
        .init("client_encoding", .choice(encodings), "UTF8", reported: true, "Client", "Encoding of the client's texts."),
        .init("client_min_messages", .choice(["debug5", "debug4", "debug3", "debug2", "debug1", "debug", "log", "notice", "warning", "error"]), "notice", "Client", "The least severe notices to send."),
        .init("datestyle", .dateStyle, "ISO, MDY", reported: true, "Client", "How dates are written, and the order of day, month and year in those that are read."),
        .init("intervalstyle", .choice(["postgres", "postgres_verbose", "iso_8601", "sql_standard"]), "postgres", reported: true, "Client", "How intervals are written."),
        .init("timezone", .timeZone, "UTC", reported: true, "Client", "Zone in which timestamps with time zone are computed and shown."),
        .init(
            "extra_float_digits", .integer(-15...3, unit: ""), "1", reported: true, "Client",
            "Above 0 floating-point numbers are written with the digits they need; otherwise with 15, or 6, and this many."),
        .init("bytea_output", .choice(["hex", "escape"]), "hex", reported: true, "Client", "How binary strings are written."),
        .init(
            "flight_numeric", .choice(["decimal", "text"]), "decimal", reported: true, "Client",
            "Whether Flight SQL sends a numeric without a precision as decimal(38, 18), or as text."),
        .init(
            "struct_types", .choice(["record", "composite"]), "record", "Client",
            "Whether results describe a struct as an anonymous record, or by its composite type in pg_catalog."),
        .init("xmloption", .choice(["content"]), "content", "Client", "There are no XML values."),
        .init("search_path", .list, "\"$user\", public", "Client", "Schemas in which unqualified names are looked up."),
        .init("standard_conforming_strings", .choice(["on"]), "on", reported: true, "Client", "Backslashes in '…' are ordinary."),
        .init("escape_string_warning", .boolean, "on", "Client", "Plain strings never treat backslashes as escapes, so nothing is warned of."),
        .init("backslash_quote", .choice(["safe_encoding"]), "safe_encoding", "Client", "\\' is accepted in E'…' strings."),
        .init(
            "default_text_search_config", .choice(["pg_catalog.english", "english"]), "pg_catalog.english", "Client",
            "The language of text search where a call names none."),
        .init("lc_messages", .choice(["c", "en_us.utf-8"]), "C", "Client", "Language of messages."),
        .init("lc_monetary", .choice(["c"]), "C", "Client", "Format of money."),
        .init("lc_numeric", .choice(["c"]), "C", "Client", "Format of numbers."),
        .init("lc_time", .choice(["c"]), "C", "Client", "Format of dates."),
    ]

    private static let longest = 2_147_483_647

    private static let statement: [SettingDefinition] = [
        .init("statement_timeout", .integer(0...longest, unit: "ms"), "0", "Statements", "Ends a statement that takes longer; 0 is never."),
        .init("lock_timeout", .integer(0...longest, unit: "ms"), "0", "Statements", "Ends a statement that waits longer for another transaction; 0 is never."),
        .init("idle_in_transaction_session_timeout", .integer(0...longest, unit: "ms"), "0", "Statements", "Ends a session idle inside a transaction."),
        .init("idle_session_timeout", .integer(0...longest, unit: "ms"), "0", "Statements", "Ends an idle session."),
        .init(
            "synchronous_commit", .choice(["on", "off", "local", "remote", "remote_write", "remote_apply"]), "on", "Transactions",
            "Whether a commit waits until it is durable: off does not, and local not for a standby."),
        .init("jit", .choice(["off"]), "off", "Statements", "Plans are vectorised, not compiled."),
        .init("synchronize_seqscans", .choice(["on", "off"]), "on", "Statements", "Scans give rows in no order that is promised."),
        .init("check_function_bodies", .boolean, "on", "Statements", "Whether CREATE FUNCTION plans a body that is one query."),
        .init("session_replication_role", .choice(["origin", "replica", "local"]), "origin", "Statements", "replica runs no triggers and checks no foreign keys."),
        .init("default_with_oids", .choice(["off", "false"]), "off", "Statements", "Rows have no numbers; older dumps say so."),
        .init(
            "row_security", .choice(["on", "off"]), "on", "Statements",
            "Off: a statement that a table's policies would filter fails instead."),
        .init("default_tablespace", .choice(["", "pg_default"]), "", "Statements", "There are no tablespaces."),
        .init("default_table_access_method", .choice(["columnar", "heap"]), "columnar", "Statements", "Relations are stored in columns, whatever is said."),
        .init("password_encryption", .choice(["scram-sha-256"]), "scram-sha-256", "Statements", "How passwords are kept."),
        .init("array_nulls", .choice(["on"]), "on", "Statements", "NULL is read in arrays."),
        .init(
            "sql_dialect", .choice(["auto", "postgres", "duckdb"]), "auto", "Statements",
            "Whose division, functions and types count where the two differ; auto: that of the datasets read."),
        .init(
            "acceleration", .boolean, "on", "Statements",
            "Whether the result cache, partial aggregates and rollups may answer."),
        .init(
            "use_result_cache", .boolean, "on", "Statements",
            "Whether results are cached and reused. Turn it off to measure a query with all other acceleration."),
        .init(
            "max_staleness", .integer(0...longest, unit: "ms"), "0", "Statements",
            "How long ago a cached result or stored subquery may have been current; 0: answers are current."),
        .init(
            "disabled_rewrites", .rewrites, "", "Statements",
            "The rules and fast paths that the planner leaves out, by the names that EXPLAIN shows."),
        .init(
            "reference_mode", .boolean, "off", "Statements",
            "Whether statements run without acceleration and without optional optimizer rules, to check an answer."),
        .init(
            "replica_reads", .boolean, "on", "Statements",
            "Whether queries on datasets may run at another worker of a cluster than the session's."),
        .init("transform_null_equals", .choice(["off"]), "off", "Statements", "x = NULL is NULL."),
    ]

    private static let levels = ["read committed", "repeatable read", "serializable", "read uncommitted"]

    private static let transaction: [SettingDefinition] = [
        .init("default_transaction_isolation", .choice(levels), "read committed", "Transactions", "Isolation of new transactions."),
        .init("default_transaction_read_only", .boolean, "off", reported: true, "Transactions", "Whether new transactions are read-only."),
        .init("default_transaction_deferrable", .boolean, "off", "Transactions", "Snapshots never wait, so deferring changes nothing."),
        .init("transaction_isolation", .choice(levels), "read committed", "Transactions", "Isolation of this transaction."),
        .init("transaction_read_only", .boolean, "off", "Transactions", "Whether this transaction is read-only."),
        .init("transaction_deferrable", .boolean, "off", "Transactions", "Whether this transaction is deferrable."),
    ]

    /// Values the server fills in at the start: see `SettingsDefaults`.
    private static let presets: [SettingDefinition] = [
        .init("server_version", .fixed, "", reported: true, "Server", "PostgreSQL's version spoken, and this product's."),
        .init("server_version_num", .fixed, "", "Server", "PostgreSQL's version spoken, as a number."),
        .init("server_encoding", .fixed, "UTF8", reported: true, "Server", "Encoding of stored texts."),
        .init("integer_datetimes", .fixed, "on", reported: true, "Server", "Timestamps are 64-bit integers."),
        .init("in_hot_standby", .fixed, "off", reported: true, "Server", "Whether the server is a read-only follower."),
        .init("is_superuser", .fixed, "off", reported: true, "Server", "Whether the user is an administrator."),
        .init("session_authorization", .fixed, "", reported: true, "Server", "The session's user."),
        .init("role", .text, "none", "Client", "The role whose rights count; none is the session's user."),
        .init("max_connections", .fixed, "", "Server", "Sessions at a time."),
        .init("max_prepared_transactions", .fixed, "0", "Server", "There is no two-phase commit."),
        .init("max_identifier_length", .fixed, "63", "Server", "Bytes of a name that is kept whole everywhere."),
        .init("max_index_keys", .fixed, String(SyntaxLimits.columnsMax), "Server", "Columns of an index."),
        .init("block_size", .fixed, "8192", "Server", "Bytes of a page, as clients compute with it."),
        .init("wal_level", .fixed, "minimal", "Server", "There is no replication."),
        .init("lc_collate", .fixed, "C", "Server", "Order of texts: by bytes."),
        .init("lc_ctype", .fixed, "C.UTF-8", "Server", "Classes of characters."),
        .init("data_checksums", .fixed, "on", "Server", "Segment files carry checksums."),
        .init("ssl", .fixed, "off", "Server", "Whether TLS is offered."),
    ]
}

extension SettingDefinition {
    /// Those by which PostgreSQL would write values otherwise than it does by default.
    package static func changedStyles(_ value: (String) -> String?) -> [String] {
        let usual: [(name: String, holds: Bool?)] = [
            ("datestyle", value("datestyle")?.hasPrefix("ISO")),
            ("intervalstyle", value("intervalstyle").map { $0 == "postgres" }),
            ("extra_float_digits", value("extra_float_digits").flatMap { Int($0) }.map { $0 > 0 }),
            ("bytea_output", value("bytea_output").map { $0 == "hex" }),
        ]
        return usual.filter { $0.holds == false }.map(\.name)
    }
}
