extension SettingDefinition {
    /// Settings of PostgreSQL's planner and memory, which applications, dumps and tuning guides send. They are taken and shown as there; how a
    /// statement is planned is the engine's, and its memory the tenant's.
    static let planner: [SettingDefinition] = methods + costs + sizes + kinds

    private static let group = "Planner"
    private static let unused = "PostgreSQL's; plans here do not depend on it."

    private static let methods = [
        "async_append", "bitmapscan", "gathermerge", "hashagg", "hashjoin", "incremental_sort", "indexonlyscan", "indexscan", "material", "memoize", "mergejoin",
            "nestloop", "parallel_append", "parallel_hash", "partition_pruning", "sort", "tidscan",
        ].map { SettingDefinition("enable_" + $0, .boolean, "on", group, unused) }
        + ["enable_partitionwise_aggregate", "enable_partitionwise_join"].map { SettingDefinition($0, .boolean, "off", group, unused) }
        + [.init("enable_seqscan", .boolean, "on", group, "Reads a small table row by row; off leaves that to the engine.")]
        + [.init("geqo", .boolean, "on", group, unused), .init("parallel_leader_participation", .boolean, "on", group, unused)]

    private static let costs = [
        ("seq_page_cost", "1"), ("random_page_cost", "4"), ("cpu_tuple_cost", "0.01"), ("cpu_index_tuple_cost", "0.005"), ("cpu_operator_cost", "0.0025"),
        ("parallel_setup_cost", "1000"), ("parallel_tuple_cost", "0.1"), ("cursor_tuple_fraction", "0.1"), ("geqo_selection_bias", "2"), ("geqo_seed", "0"),
        ("hash_mem_multiplier", "2"), ("jit_above_cost", "100000"), ("jit_inline_above_cost", "500000"), ("jit_optimize_above_cost", "500000"),
    ].map { SettingDefinition($0.0, .real(-1...1e308), $0.1, group, unused) }

    private static let sizes = [
        ("effective_cache_size", "4GB"), ("work_mem", "4MB"), ("maintenance_work_mem", "64MB"), ("temp_buffers", "8MB"), ("logical_decoding_work_mem", "64MB"),
        ("min_parallel_table_scan_size", "8MB"), ("min_parallel_index_scan_size", "512kB"),
    ].map { SettingDefinition($0.0, .size, $0.1, group, unused) }

    private static let kinds: [SettingDefinition] = [
        ("default_statistics_target", 1...10_000, "100"), ("from_collapse_limit", 1...2_147_483_647, "8"), ("join_collapse_limit", 1...2_147_483_647, "8"),
        ("geqo_threshold", 2...2_147_483_647, "12"), ("geqo_effort", 1...10, "5"), ("geqo_generations", 0...2_147_483_647, "0"),
        ("geqo_pool_size", 0...2_147_483_647, "0"), ("max_parallel_workers", 0...1_024, "8"), ("max_parallel_workers_per_gather", 0...1_024, "2"),
        ("max_parallel_maintenance_workers", 0...1_024, "2"), ("effective_io_concurrency", 0...1_000, "1"), ("maintenance_io_concurrency", 0...1_000, "10"),
        ("gin_fuzzy_search_limit", 0...2_147_483_647, "0"),
    ].map { SettingDefinition($0.0, .integer($0.1, unit: ""), $0.2, group, unused) } + [
        .init("constraint_exclusion", .choice(["partition", "on", "off"]), "partition", group, unused),
        .init("force_parallel_mode", .choice(["off", "on", "regress"]), "off", group, unused),
        .init("plan_cache_mode", .choice(["auto", "force_generic_plan", "force_custom_plan"]), "auto", group, unused),
    ]
}

extension SettingDefinition {
    /// "64MB", "1.5 GB", or a number of kilobytes, written as PostgreSQL shows it; nil for what is no size.
    static func size(_ value: String) -> String? {
        let text = value.filter { $0 != " " }
        let digits = text.prefix { $0.isNumber || $0 == "." }
        let units = ["": 1.0, "B": 1.0 / 1_024, "kB": 1, "MB": 1_024, "GB": 1_048_576, "TB": 1_073_741_824]
        guard let number = Double(digits), let unit = units[String(text.dropFirst(digits.count))], number * unit <= 2_147_483_647 else { return nil }
        let kilobytes = Int((number * unit).rounded())
        for (name, size) in [("TB", 1_073_741_824), ("GB", 1_048_576), ("MB", 1_024)] where kilobytes > 0 && kilobytes % size == 0 { return "\(kilobytes / size)\(name)" }
        return "\(kilobytes)kB"
    }
}
