// Who sees each column of schema leibrix. To declare a new column, add its name to one of its table's lists.
//
// A column that can hold a row's value, a statement's constant or an error's text is not for all. One that is not
// declared is shown to administrators alone, and fails the test of leibrix.visibility.

struct SystemColumns: Sendable {
    enum Audience: String, Sendable { case all, owner, administrators }

    /// Whose a row is. Administrators see every row that their tenant does.
    enum Owner: Sendable {
        case nobody
        /// Members of the role in the column `user`, if their sessions have the row's `subject`.
        case session
        /// Members of the role in the column `owner`.
        case role
        /// Users who may read all rows and columns of the row's `dataset`.
        case dataset
        /// The owner of the table in the columns `schema` and `mirror`.
        case mirror
        /// Users of the tenant in the column `name`.
        case tenant
    }

    let owner: Owner
    private var audiences: [String: Audience] = [:]

    /// Names are separated by white space.
    private init(_ kind: Owner = .nobody, all: String = "", owner: String = "", administrators: String = "") {
        self.owner = kind
        for (audience, names) in [(Audience.all, all), (.owner, owner), (.administrators, administrators)] {
            for name in names.split(whereSeparator: \.isWhitespace) { audiences[String(name)] = audience }
        }
    }

    /// cluster_NAME has the columns of NAME, and the worker's name.
    init(of table: String) {
        let isGathered = table.hasPrefix("cluster_")
        self = Self.tables[isGathered ? String(table.dropFirst("cluster_".count)) : table] ?? SystemColumns()
        if isGathered { audiences["worker"] = .all }
    }

    /// nil for a column that is not declared.
    func audience(of column: String) -> Audience? { audiences[column] }

    private static let tables: [String: SystemColumns] = [
        "archive": .init(
            all: """
                tenant database role state timeline entry complete_at lag_ms backlog_bytes failures gap_at
                dropped_bytes damaged_objects
                """,
            administrators: "error"),
        "assignments": .init(.dataset, all: "tenant dataset worker serving", owner: "period range_start range_end"),
        "audit": .init(administrators: "time event tenant user role protocol host statement error"),
        "catalogs": .init(all: "tenant catalog type", administrators: "uri options"),
        "checkpoints": .init(
            all: "checkpoint epoch state bytes duration_ms created_at written_bytes full_bytes", administrators: "error"
        ),
        "dataset_indexes": .init(.dataset, all: "tenant dataset epochs bytes hits origin", owner: "column_name name"),
        "datasets": .init(
            .dataset,
            all: """
                tenant dataset source state time_column granularity refresh_ms retain replicas fallback epochs rows
                bytes snapshot_id created_at refreshed_at reread shard_by shards dialect on_limit spread stale_since
                dataset_id version on_schema_change polls changed_at fresh_within_seconds
                """,
            owner: "reason"),
        "epochs": .init(
            .dataset,
            all: "tenant dataset state snapshot_id version created_at ready_at resident score",
            owner: "epoch_id rows bytes range_start range_end min_time max_time reason dimension_values"),
        "file_notes": .init(.dataset, all: "tenant dataset kind", owner: "file line column_name message option"),
        "grants": .init(all: "tenant dataset role by_default granted columns refresh"),
        "homes": .init(all: "tenant state worker standby term database task moving_to"),
        "imports": .init(all: "tenant catalog dataset state tried_at", administrators: "source error hint"),
        "indexes": .init(
            all: """
                schema table index index_id unique keys depth nodes leaves bytes mean_error max_error splits expansions
                retrains checked_at check entry_bytes gap_bytes structure_bytes loading
                """),
        "invalid_definitions": .init(.role, all: "tenant kind schema name relation owner", owner: "reason"),
        "learning": .init(administrators: "tenant kind relation name spent_ms saved_ms uses"),
        "loads": .init(
            .dataset,
            all: """
                load_id tenant dataset state snapshot_id epochs epochs_done rows rows_done bytes_done progress
                started_at finished_at version
                """,
            owner: "error columns_before columns_after"),
        "locks": .init(all: "session kind schema relation relation_id transaction key key2 mode granted waits_for"),
        "lookups": .init(
            .role,
            all: """
                tenant lookup columns key connector strategy rows bytes hits misses loaded_at owner created_at
                disk_hits filter_hits filter_keys
                """,
            owner: "error"),
        "materialized_views": .init(.role, all: "tenant schema view maintenance owner", owner: "reason"),
        "memory": .init(administrators: "tenant kind relation name budget entries bytes hits saved_ms spent_ms"),
        "metrics": .init(all: "name labels kind value help"),
        "mirrors": .init(
            .mirror,
            all: """
                tenant schema mirror catalog source slot state position lag_bytes lag_ms verify_interval verified_at
                verify_result verify_repair repairs publication failover
                """,
            owner: "error verify_error owner_action"),
        "operators": .init(
            all: """
                stream position operator rows_in emitted filtered late buffered rows_out failed last_error state_bytes
                state_keys dropped busy_ms overruns backlog_rows
                """),
        "policies": .init(all: "tenant dataset policy permissive roles condition enabled command with_check"),
        "queries": .init(
            .session,
            all: """
                query_id session user door protocol state fingerprint started_at ended_at elapsed_ms rows bytes route
                plan_cached progress tenant peak_memory snapshot snapshot_age_ms estimated_rows scanned_rows cpu_ms
                answer_check staleness_ms
                """,
            owner: "query error route_reason subject fast_paths page visitor"),
        "query_shapes": .init(
            all: "tenant user fingerprint calls cpu_ms mean_elapsed_ms max_elapsed_ms route slowest_at",
            administrators: "obstacle query page visitor slowest_query"),
        "query_shapes_by_day": .init(
            all: "day tenant user fingerprint calls cpu_ms mean_elapsed_ms max_elapsed_ms route slowest_at",
            administrators: "obstacle query page visitor slowest_query"),
        "rollups": .init(
            .dataset, all: "tenant dataset name origin state epochs rows bytes hits saved_ms",
            owner: "dimensions measures reason"),
        "sessions": .init(
            .session,
            all: "session user tenant door protocol application_name state opened_at state_changed_at database",
            owner: "query peer subject"),
        "settings": .init(
            all: "name setting unit category short_desc context vartype min_val max_val enumvals boot_val"),
        "sinks": .init(
            .role,
            all: """
                tenant sink reads target state epoch rows owner created_at query backlog_rows buffer_bytes dropped_rows
                """,
            owner: "error"),
        "sources": .init(
            .role,
            all: """
                tenant source columns event_time delay_ms idle_timeout_ms connector format rows state bad_records owner
                created_at lag buffer_bytes
                """,
            owner: "error dead_letters"),
        "stream_tasks": .init(
            .role, all: "tenant source task worker standby term placement state rows lag bad_records owner",
            owner: "error watermark"),
        "stored_subqueries": .init(
            all: "id state hits saved_ms spent_ms unread_ms",
            administrators: """
                datasets query statement rows bytes reason patch_key patches patched_keys patch_ms rebuild_reason
                """),
        "streams": .init(
            .role,
            all: """
                tenant stream kind columns reads changes epoch oldest_epoch rows query state table_commit
                table_lag_bytes owner created_at dropped_rows
                """,
            owner: "error watermark"),
        "tables": .init(
            all: """
                schema table table_id rows row_groups encoded_row_groups versions ended_versions bytes writers
                oldest_snapshot_lag checked_at check_rows check time_column retain expired_rows retain_checked_at
                """,
            administrators: "retain_error damage"),
        "tenants": .init(
            .tenant,
            all: """
                name memory_bytes cpu concurrency queue statement_timeout_ms max_scan_rows max_result_rows max_datasets
                max_epochs connections cpu_reserved dataset_memory_bytes enforcement processors memory_limit_bytes
                max_cpu_time_ms on_limit auto_suspend_ms resume_wait_ms state kept_awake_by process_memory_bytes
                cpu_time_ms latency_target_ms
                """,
            owner: "folders buckets hosts"),
        "unmirrored": .init(all: "tenant catalog", administrators: "source column_name reason"),
        "unreachable_workers": .init(all: "worker"),
        // The rows that a scan reads include those that a policy hides.
        "usage": .init(
            all: """
                hour tenant role roles application kind statements failures failed_invalid failed_denied failed_limit
                failed_timeout failed_cancelled failed_other cpu_ms queued_ms elapsed_ms dataset_bytes latency_ms
                latency_counts
                """,
            administrators: "scanned_rows"),
        "users": .init(
            all: """
                name tenant has_password is_administrator read_only statement_timeout_ms max_result_rows max_scan_rows
                concurrency cpu_quota_ms cpu_quota_period latency_target_ms
                """),
        "visibility": .init(all: "relation column visible_to"),
        "workers": .init(all: "worker address draining used_bytes capacity_bytes version zone"),
    ]
}
