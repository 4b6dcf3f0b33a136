// The first half of the rule that makes a subquery a lookup.
#pragma once
#include "rules.hpp"

namespace lbx {

// `filter` has all that a subquery reads of `outer_rows`, and `inner` are the subquery's own tables. Afterwards only
// its last condition does, which is an equality. Or returns why nothing was changed.
std::optional<Obstacle> CorrelateByClass(RuleContext &context, duckdb::LogicalOperator &filter,
                                         duckdb::LogicalOperator &outer_rows, const TableSet &inner);

} // namespace lbx
