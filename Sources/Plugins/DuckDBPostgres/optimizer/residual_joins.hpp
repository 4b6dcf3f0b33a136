// DuckDB hashes an outer, semi or anti join only if its whole condition consists of comparisons between its sides.
// Otherwise it compares all pairs of rows. Here any such join with an equality becomes a hash join, which tests the
// rest of the condition, the residual, on the pairs with equal keys.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/planner/joinside.hpp"
#include "duckdb/planner/operator/logical_any_join.hpp"

namespace lbx {

// Plans the join's inputs, and a hash join of them. Each side of a key refers to the columns of its own input, and
// `residual` to the left input's followed by the right one's.
duckdb::PhysicalOperator &PlanResidualHashJoin(duckdb::PhysicalPlanGenerator &planner, duckdb::LogicalJoin &join,
                                               vector<duckdb::JoinCondition> keys,
                                               unique_ptr<duckdb::Expression> residual);

} // namespace lbx
