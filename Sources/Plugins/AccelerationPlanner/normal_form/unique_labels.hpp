// Proves that no list of a dataset has a label twice. Whatever searches such lists for that label finds at most one
// entry, so it is a path: it needs no UNNEST, and a scalar subquery cannot fail.
#pragma once
#include "list_calls.hpp"

namespace lbx {

// `labels` gives a list of texts for each row, from columns of the plan.
bool IsUniqueLabel(RuleContext &context, const Expression &labels, const duckdb::Value &label);

} // namespace lbx
