// Runs one input of a join before the other, and gives its keys to the other's scans (ADR 0056).
//
//   JOIN ─┬─ wide          KEY_SETS ─┬─ JOIN ─┬─ wide, whose scans wait for KEY_SETS
//         └─ narrow   =>             │        └─ KEY_SET_ROWS, which gives the kept rows
//                                    └─ narrow
//
// The join keeps its type and its sides, so the narrow input may be the one that probes.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

namespace lbx {

struct CollectedKey {
	// Over the narrow input. It is not volatile.
	Bound value;
	shared_ptr<KeySource> source;
};

// `join` is then the operator above the join. No rewrite that copies or serializes the plan may follow.
void CollectKeys(LogicalPlan &join, idx_t narrow_side, vector<CollectedKey> keys, idx_t estimated_rows);

} // namespace lbx
