// For passes that change what an aggregate computes, and finish the computation in the operators that read it.
#pragma once
#include "../functions/binding.hpp"

#include "duckdb/planner/operator/logical_aggregate.hpp"

namespace lbx {

// The aggregate of a SELECT, given its projection; null unless only HAVING and windows stand between them.
duckdb::LogicalAggregate *AggregateBelow(duckdb::LogicalOperator &projection);
// Puts an expression wherever these operators read a column of that aggregate.
void ReplaceOutput(duckdb::LogicalOperator &projection, duckdb::ColumnBinding column, const duckdb::Expression &by);

} // namespace lbx
