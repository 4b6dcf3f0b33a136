// The rules of DuckDB 1.5.5 that give wrong answers, each with its guard. The numbers are issues and pull requests at
// https://github.com/duckdb/duckdb. An upgrade removes a guard once Tests/clients/tables/optimizer_faults.py passes
// without it (CONTRIBUTING.md).
#include "guards.hpp"

namespace lbx::optimizer {

namespace {

struct Guard {
	const char *rule;
	GuardBody *body;
	const char *reports;
};

void Disable(Optimization &, RuleBody *) {}

void GuardRewriter(Optimization &run, RuleBody *rule) {
	ReplaceExpressionRules(run.optimizer, *run.plan);
	rule(run);
}

void GuardStatistics(Optimization &run, RuleBody *rule) {
	// It answers only aggregates without a key, so these get one that is in no set.
	EachOperator(*run.plan, [](LogicalOperator &op) {
		auto aggregate = AggregateOf(op);
		if (aggregate && aggregate->groups.empty() && aggregate->grouping_sets.size() > 1) {
			aggregate->groups.push_back(make_uniq<BoundConstantExpression>(Value::BOOLEAN(true)));
		}
	});
	GuardAntiJoinStatistics(run, rule);
}

const Guard GUARDS[] = {
	// `a = b OR a IS NULL AND b IS NULL` and comparisons of date_trunc are false where they should be NULL.
	{"expression_rewriter", GuardRewriter, "24368, commits 95c1b047861, bc32073585c and cc71908bf28"},
	// HAVING computes a volatile key a second time.
	{"filter_pushdown", GuardVolatileGroups, "24207"},
	// A volatile filter of a WITH query's readers is applied twice.
	{"cte_filter_pusher", GuardVolatileCTEFilters, "none; a sibling of 24207"},
	// A correlated subquery with an inequality finds the wrong rows, and any may fail on rows that nobody asked for.
	{"deliminator", GuardDeliminator, "22267, 23979"},
	// Partitions are confused, and a volatile input is computed twice.
	{"window_self_join", GuardWindowSelfJoin, "24302, 24780"},
	// A LEFT JOIN that repeats rows is removed.
	{"join_elimination", GuardJoinElimination, "25213"},
	// Subplans that show different columns are taken for the same.
	{"common_subplan", Disable, "24624, 24781, 25819"},
	// Volatile calls are not made for the rows that OFFSET skips.
	{"limit_pushdown", GuardVolatileOffsets, "commit e4bd860dfb9"},
	// The boundary of ORDER BY with LIMIT filters the input of a LIMIT, a DISTINCT ON or an outer join below it.
	{"top_n", GuardTopN, "22963"},
	// Fields of a struct are read from the wrong column. Views over views are written out until memory ends.
	{"late_materialization", GuardExtractedFields, "commits 61b836179a7 and 8ca33cd87e8"},
	// An anti join whose condition always holds loses its rows although its right side is empty. A count that
	// is read from statistics is one row, however many grouping sets there are.
	{"statistics_propagation", GuardStatistics, "7219, test/sql/join/test_join_always_true_conditions.test"},
	// row_number() <= n loses, invents and misplaces rows, or fails.
	{"top_n_window_elimination", GuardTopNWindows, "22849, 23588, 23675, 23677, 23678, 24363, 24708"},
	// A join's keys filter the input of a LIMIT or a DISTINCT ON.
	{"join_filter_pushdown", GuardJoinFilters, "21757, 22924"},
	// The choice of window operators confuses partitions, and ignores a frame or an order. A RANGE of intervals misses
	// rows.
	{"window_operators", GuardWindowOperators, "24629, 24631"},
	// An aggregate with OVER () fails now and then if the first branch of its input has no rows.
	{"window_sinks", GuardWindowSinks, "22846, 25713"},
	// mode, entropy and histogram miscount NaN.
	{"counted_values", GuardCountedValues, "none"},
	// One NULL list or struct makes `< ANY (subquery)` and its like wrong for the rows after it.
	{"nested_marks", GuardNestedMarks, "none"},
};

// For tests: `all`, or names of rules between commas. These run as DuckDB has them.
constexpr const char *SWITCH = "LBX_UNGUARDED_RULES";

const vector<string> &UnguardedRules() {
	static const auto rules = StringUtil::Split(getenv(SWITCH) ? getenv(SWITCH) : "", ',');
	return rules;
}

const Guard *FindGuard(const string &rule) {
	auto found = std::find_if(std::begin(GUARDS), std::end(GUARDS), [&](auto &guard) { return rule == guard.rule; });
	return found == std::end(GUARDS) ? nullptr : found;
}

} // namespace

GuardBody *GuardOf(const string &rule) {
	auto &names = UnguardedRules();
	auto guard = FindGuard(rule);
	bool is_out = std::any_of(names.begin(), names.end(), [&](auto &name) { return name == rule || name == "all"; });
	return guard && !is_out ? guard->body : nullptr;
}

void CheckGuardSwitch() {
	for (auto &name : UnguardedRules()) {
		if (name != "all" && !FindGuard(name)) {
			throw InvalidInputException("%s names \"%s\", which is no rule with a guard", SWITCH, name);
		}
	}
}

} // namespace lbx::optimizer
