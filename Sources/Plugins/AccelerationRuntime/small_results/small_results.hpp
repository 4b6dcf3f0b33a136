// GROUP BY and ORDER BY for the few rows that per-epoch aggregates leave. A generic plan has joins of this kind too.
//
// DuckDB's operators are built for millions of rows. For each query its hash aggregate clears a table of up to 2 MB,
// and its sort parses and binds a decoder for its keys: together about half of the execution of a tile from a rollup.
// Ours start small and run in series. Groups, aggregate states and sort keys are still DuckDB's own, so the
// answers are the same.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/execution/operator/aggregate/physical_hash_aggregate.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx::small {

using Plan = unique_ptr<duckdb::LogicalOperator>;

// planning.cpp. Of an optimized plan with per-epoch aggregates: replaces its last aggregate and its sort, if they are
// small. Returns whether they were.
bool UseSmallOperators(ClientContext &context, Plan &plan);
// Of a plan that is stopped if it reads many rows: also replaces the other aggregates, sorts, rankings and hash
// joins, whatever the estimates. No pass may follow.
void UseEverywhere(duckdb::Binder &binder, Plan &plan);

// grouping.cpp. Takes the expressions and the input of `aggregate`.
Plan MakeGrouping(duckdb::LogicalAggregate &aggregate);
// Stands in for the aggregate by which a correlated join finds the distinct values of its outer columns.
duckdb::PhysicalOperator &MakeDistinctKeys(ClientContext &context, duckdb::PhysicalPlanGenerator &planner,
                                           const duckdb::PhysicalHashAggregate &distinct);

// joining.cpp. What takes the place of `op`: itself, unless it is a hash join on equal integers or texts.
duckdb::PhysicalOperator &WithSmallJoin(duckdb::PhysicalPlanGenerator &planner, duckdb::PhysicalOperator &op);

// sorting.cpp. Takes the input of `sort`, and gives at most `limit` rows after the first `offset`.
Plan MakeSort(duckdb::LogicalOperator &sort, vector<duckdb::BoundOrderByNode> orders, idx_t limit, idx_t offset);

// ranking.cpp. Takes the input of a sort, or of a window whose calls are ranks in one order. Null for other operators.
Plan MakeRanking(duckdb::LogicalOperator &op);

// For EXPLAIN: expressions from `first` up to `end`, one a line.
string Lines(const vector<unique_ptr<duckdb::Expression>> &expressions, idx_t first, idx_t end);

} // namespace lbx::small
