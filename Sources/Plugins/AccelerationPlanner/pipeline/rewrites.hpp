// Every change that the planner makes to a plan is a row of the table in rewrites.cpp. None runs with acceleration off,
// and that plan is the reference by which answers are checked.
#pragma once
#include "../normal_form/rules.hpp"

namespace lbx {

// hooks.cpp says when each one runs.
enum class Phase {
	// Right after binding. Until stored subqueries have been looked for, at the end of this phase, a rule must leave a
	// subquery the same whichever of its columns are read.
	WRITTEN,
	// Correlated subqueries are still whole, and expressions do not have their dialect's final meaning yet, so these
	// rules move operators and compute no expression of the statement.
	BOUND,
	// After the dialect's passes, for every statement over a large relation.
	TRANSLATED,
	// Then for those over datasets, or with an aggregate, unless they are volatile.
	MATCHED,
	// After the plan's key for the result cache was made. The plan need no longer be serializable.
	KEYED,
	// After DuckDB's optimizer.
	OPTIMIZED,
	// After the rows that its scans will read were counted.
	FINAL
};

struct Rewrite {
	Phase phase;
	// A STEP has no switch, since a plan would be wrong or unusable without it.
	enum Kind { RULE, FAST_PATH, STEP } kind;
	// As EXPLAIN shows it, and as disabled_rewrites takes it. It has no comma.
	const char *name;
	// Null for a fast path that the step before it chooses.
	void (*apply)(RuleContext &);
	// A statement's template and its filter are planned apart (ADR 0052), and the filter brings all conditions below
	// the WHERE clause. So they no longer fit together once a rule has moved or made a condition in one of them.
	enum Conditions { MOVES_CONDITIONS, KEEPS_CONDITIONS } conditions;
	// For the manual. A row that repeats an earlier name has none.
	const char *summary = "";
};

constexpr const char *GENERIC_PLAN = "generic plan";

// In the order in which they run.
const std::vector<Rewrite> &Rewrites();

// driver.cpp
void RunPhase(RuleContext &context, Phase phase);
// Adds the plan to EXPLAIN (REWRITES), if that is asked for and the plan differs from the last one.
void Trace(RuleContext &context, const string &step);

// interface.cpp. DuckDB has one version for a whole catalog. A plan whose own names are unchanged gets the current one.
void KeepPlan(ClientContext &context, duckdb::PreparedStatementData &data, const lbx_dependencies *kept);
// False if `body` throws.
bool TryInNewTransaction(ClientContext &context, const std::function<bool()> &body);

// match.cpp
void MatchFastPaths(RuleContext &context);

} // namespace lbx
