// Whether an expression can raise an error. Row policies rely on the answer: what can fail must not meet a hidden row.
#pragma once
#include "expressions.hpp"

namespace lbx {

enum class Trust {
	// Only the planner's own calls, and casts to wider integers, are safe. This holds in every phase.
	NOTHING,
	// So are the calls and casts that DuckDB declares safe. Some declarations are wrong, which costs a second run of
	// the statement. Under a row policy the dialect's passes declare every call of the user as one that can fail, so
	// after them this is as strict as NOTHING, but for the policy's own calls.
	DECLARATIONS
};
bool MayFail(const Expression &expression, Trust trust);

// MayFail with DECLARATIONS, for the rows of a dataset whose columns are bound to `table`. The calendar's calls are
// safe where statistics show that no time is infinite or far away, and lose the markers that say otherwise.
bool MayFailOnRows(vector<Bound> &expressions, const Snapshot &dataset, idx_t table);

// Whether it only compares columns with each other and with constants. It then fails on no row, trusting NOTHING, and
// gives equal results for values that are equal but not identical.
bool ComparesColumns(const Expression &condition);

} // namespace lbx
