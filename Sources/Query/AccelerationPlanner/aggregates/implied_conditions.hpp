// Conditions that stand above an aggregate and hold for its input too. DuckDB's optimizer would push them down to the
// scan, but aggregates are rewritten before it runs, and no filter enters their partials afterwards. The conditions
// stay where they are; the copies only spare rows.
#pragma once
#include "expressions.hpp"

namespace lbx {

struct ImpliedCondition {
	Bound expression;
	// It came through a join or from a CTE's readers, and now meets rows that it did not before. So it goes on only as
	// long as it compares columns with constants, which is cheap and cannot fail.
	bool meets_other_rows = false;
};
using ImpliedConditions = vector<ImpliedCondition>;

// Given conditions that the rows of `op` must pass, those that the rows of one of its children must.
ImpliedConditions ConditionsOnChild(duckdb::LogicalOperator &op, idx_t child, const ImpliedConditions &conditions);

} // namespace lbx
