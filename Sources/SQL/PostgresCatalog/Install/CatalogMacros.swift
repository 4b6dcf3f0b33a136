// Functions of PostgreSQL that are expressions of DuckDB's.
internal import Columnar

enum CatalogMacros {
    /// CREATE MACRO statements; several bodies of one name are overloads.
    static func statements(_ catalog: String) -> [String] {
        expressions.map { "CREATE MACRO \($0)" } + [
            "CREATE MACRO pg_get_keywords() AS TABLE SELECT * FROM \(catalog).pg_catalog.keywords",
            """
            CREATE MACRO setting_of(which) AS
                (SELECT setting_row.setting FROM \(catalog).pg_catalog.pg_settings setting_row WHERE setting_row.name = which)
            """,
            """
            CREATE MACRO pg_options_to_table(options) AS TABLE
                SELECT split_part(item, '=', 1) AS option_name, substr(item, nullif(strpos(item, '='), 0) + 1) AS option_value
                FROM (SELECT unnest(options::VARCHAR[]) AS item)
            """,
            "CREATE MACRO pg_show_all_settings() AS TABLE SELECT * FROM \(catalog).pg_catalog.pg_settings",
            "CREATE MACRO pg_available_extensions() AS TABLE SELECT name, default_version, comment FROM \(catalog).pg_catalog.pg_available_extensions",
            """
            CREATE MACRO pg_partition_tree(root) AS TABLE
                SELECT part.oid::regclass AS relid, link.inhparent::regclass AS parentrelid, part.relkind <> 'p' AS isleaf,
                    (list_position(partition_ancestors(part.oid), root::regclass) - 1)::INTEGER AS level
                FROM \(catalog).pg_catalog.pg_class part LEFT JOIN \(catalog).pg_catalog.pg_inherits link ON link.inhrelid = part.oid
                WHERE list_contains(partition_ancestors(part.oid), root::regclass) ORDER BY level, part.oid
            """,
            "CREATE MACRO pg_partition_root(part) AS partition_ancestors(part::regclass)[-1]",
            "CREATE MACRO pg_lock_status() AS TABLE SELECT * FROM \(catalog).pg_catalog.pg_locks",
        ]
    }

    private static let expressions = [
        "pg_is_in_recovery() AS false",
        "pg_is_wal_replay_paused() AS false",
        "getdatabaseencoding() AS 'UTF8'",
        "pg_client_encoding() AS 'UTF8'",
        "pg_is_other_temp_schema(schema_id) AS false",
        "pg_export_snapshot() AS NULL::VARCHAR",
        // The SQL layer replaces it: who may see a value is a session's to say.
        "pg_sequence_last_value(which) AS NULL::BIGINT",
        "pg_current_logfile() AS NULL::VARCHAR",
        "txid_current_if_assigned() AS NULL::BIGINT",
        "pg_jit_available() AS false",
        "pg_typeof(x) AS lower(typeof(x))",
        "array_upper(a, d) AS CASE WHEN d = 1 AND len(a) > 0 THEN len(a)::INTEGER END",
        "array_lower(a, d) AS CASE WHEN d = 1 AND len(a) > 0 THEN 1 END",
        "array_ndims(a) AS CASE WHEN len(a) > 0 THEN 1 END",
        "array_remove(a, e) AS list_filter(a, lambda x: x IS DISTINCT FROM e)",
        """
        array_to_string(a, s) AS CASE WHEN len(a) = 0 THEN '' ELSE coalesce(list_aggregate(a::VARCHAR[], 'string_agg', s), '') END,
          (a, s, n) AS CASE WHEN len(a) = 0 THEN ''
            ELSE list_aggregate(list_transform(a::VARCHAR[], lambda x: coalesce(x, n)), 'string_agg', s) END
        """,
        "_pg_expandarray(a) AS unnest(list_transform(generate_series(1, len(a)), lambda i: {'x': list_extract(a, i), 'n': i::INTEGER}))",
        "aclexplode(acl) AS unnest(lbx_grants(acl::VARCHAR[]))",
        "aclexplode(acl) AS TABLE SELECT unnest(lbx_grants(acl::VARCHAR[]), max_depth := 2)",
        "pg_partition_root(relation) AS CAST(NULL AS regclass)",
        "oidvectortypes(types) AS array_to_string(list_transform(types::BIGINT[], lambda t: format_type(t, NULL)), ', ')",
        "bpchar(x) AS x::VARCHAR",
        "host(address) AS regexp_replace(address::VARCHAR, '/.*$', '')",
        "convert_to(text, encoding) AS CASE WHEN upper(encoding) IN ('UTF8', 'UTF-8') THEN encode(text) ELSE error('22023: only UTF8 is converted to') END",
        "convert_from(bytes, encoding) AS CASE WHEN upper(encoding) IN ('UTF8', 'UTF-8') THEN decode(bytes) ELSE error('22023: only UTF8 is converted from') END",
        // pg_trgm and hstore. As macros they give way to users' functions of these names.
        "similarity(a, b) AS pg_catalog.lbx_similarity(a, b)", "word_similarity(a, b) AS pg_catalog.lbx_word_similarity(a, b)",
        "strict_word_similarity(a, b) AS pg_catalog.lbx_strict_word_similarity(a, b)", "show_trgm(t) AS pg_catalog.lbx_trigrams(t)",
        "hstore(x) AS pg_catalog.lbx_hstore(x), (k, v) AS pg_catalog.lbx_hstore(k, v)",
        "akeys(h) AS pg_catalog.lbx_jsonb_keys(h::hstore::jsonb)",
        "avals(h) AS pg_catalog.\"`->\"(h::hstore, pg_catalog.lbx_jsonb_keys(h::hstore::jsonb))",
        "skeys(h) AS unnest(akeys(h))", "svals(h) AS unnest(avals(h))",
        "skeys(h) AS TABLE SELECT unnest(akeys(h)) AS skeys", "svals(h) AS TABLE SELECT unnest(avals(h)) AS svals",
        "each(h) AS TABLE SELECT unnest(akeys(h)) AS key, unnest(avals(h)) AS value",
        "exist(h, k) AS pg_catalog.\"`!\"(h::hstore, k)",
        "defined(h, k) AS CASE WHEN h IS NOT NULL AND k IS NOT NULL THEN pg_catalog.\"`->\"(h::hstore, k::VARCHAR) IS NOT NULL END",
        "delete(h, x) AS pg_catalog.lbx_hstore_delete(h::hstore, x)",
        "slice(h, keys) AS pg_catalog.lbx_hstore_slice(h::hstore, keys)",
        "hstore_to_matrix(h) AS list_transform(akeys(h), lambda k, i: [k, avals(h)[i]])", "hstore_to_array(h) AS flatten(hstore_to_matrix(h))",
        "hstore_to_json(h) AS h::hstore::json", "hstore_to_jsonb(h) AS h::hstore::jsonb",
        // uuid-ossp
        "uuid_generate_v4() AS uuid()",
        "uuid_nil() AS '00000000-0000-0000-0000-000000000000'::UUID",
        "uuid_ns_dns() AS '6ba7b810-9dad-11d1-80b4-00c04fd430c8'::UUID",
        "uuid_ns_url() AS '6ba7b811-9dad-11d1-80b4-00c04fd430c8'::UUID",
        "uuid_ns_oid() AS '6ba7b812-9dad-11d1-80b4-00c04fd430c8'::UUID",
        "uuid_ns_x500() AS '6ba7b814-9dad-11d1-80b4-00c04fd430c8'::UUID",
        "uuid_of_hash(h, version) AS (h[:12] || version || h[14:16] || ['8', '9', 'a', 'b'][(strpos('0123456789abcdef', h[17]) - 1) % 4 + 1] || h[18:32])::UUID",
        "uuid_generate_v3(space, name) AS uuid_of_hash(md5(from_hex(replace(space::VARCHAR, '-', '')) || encode(name)), '3')",
        "uuid_generate_v5(space, name) AS uuid_of_hash(sha1(from_hex(replace(space::VARCHAR, '-', '')) || encode(name)), '5')",
        // Time in units of 100 ns since 1582, low digits first; the rest is random, as uuid_generate_v1mc() has it.
        """
        uuid_at(ticks, rest) AS (ticks[9:16] || ticks[5:8] || '1' || ticks[2:4] || rest[17:32])::UUID
        """,
        "uuid_generate_v1mc() AS uuid_at(printf('%016x', epoch_us(now()) * 10 + 122192928000000000), replace(uuid()::VARCHAR, '-', ''))",
        "uuid_generate_v1() AS uuid_at(printf('%016x', epoch_us(now()) * 10 + 122192928000000000), replace(uuid()::VARCHAR, '-', ''))",
    ]

    /// Relations of pg_catalog that have more than the model knows.
    static let views: [String: @Sendable (_ catalog: String) -> String] = [
        "pg_timezone_names": { _ in "SELECT name, abbrev, utc_offset, is_dst FROM pg_timezone_names()" },
        "pg_sequences": { catalog in
            """
            SELECT s.* REPLACE (pg_sequence_last_value(c.oid) AS last_value) FROM \(catalog).pg_catalog.pg_sequences_rows s
            JOIN pg_catalog.pg_namespace n ON n.nspname = s.schemaname JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = s.sequencename
            """
        },
    ]
}

enum Keywords {
    private static let categories = [
        "U": "unreserved", "C": "unreserved (cannot be function or type name)", "T": "reserved (can be function or type name)",
        "R": "reserved",
    ]

    static let rows: [[Value]] = SystemFacts.keywords.map { cells in
        let category = String(cells[1].prefix(1))
        let isBare = cells[1].hasSuffix("1")
        return [
            .string(String(cells[0])), .string(category), .boolean(isBare), .optional(categories[category]),
            .string(isBare ? "can be bare label" : "requires AS"),
        ]
    }
}
