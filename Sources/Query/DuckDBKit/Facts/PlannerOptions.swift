internal import CDuckDB

/// The sizes at which the planner's fast paths begin to pay, which only tests change, and its switches.
package struct PlannerOptions: Sendable {
    /// A smaller dataset is scanned in less time than matching takes.
    package var datasetRowsMin: Int = 50_000
    /// Below a join a partial aggregate gives up the join's filters, which pays only if there is much to reuse.
    package var joinedSingleEpochRowsMin: Int = 2_000_000
    /// DuckDB's own operators finish fewer rows of a subquery before the kernels have started.
    package var derivedRowsMin: Int = 16_384
    /// So many groups take DuckDB about a millisecond to merge, or to join.
    package var mergedGroupsMax: Int = 16_384
    /// A smaller scan ends before the kernels' indexes have been asked.
    package var lookupRowsMin: Int = 100_000
    /// A subquery that reads no relation of this size is not worth storing.
    package var storedRowsMin: Int = 50_000
    /// Names of `PlanRewrite.all`.
    package var disabledRules: [String] = []
    /// Checks bindings and types after each step, and fails the statement with the name of one that breaks them.
    package var verifies: Bool = false
    /// Keeps the plan after each step, for `QueryFacts.steps`.
    package var traces: Bool = false

    package init() {}

}

extension Connection {
    package func setPlannerOptions(_ options: PlannerOptions) {
        unsafe withCStrings(options.disabledRules) { rules in
            var coded = unsafe lbx_planner_options(
                derived_rows_min: UInt64(options.derivedRowsMin), merged_groups_max: UInt64(options.mergedGroupsMax),
                lookup_rows_min: UInt64(options.lookupRowsMin), stored_rows_min: UInt64(options.storedRowsMin),
                disabled_rules: rules, disabled_rule_count: options.disabledRules.count,
                verifies: options.verifies, traces: options.traces)
            unsafe lbx_connection_set_planner_options(handle, &coded)
        }
    }
}
