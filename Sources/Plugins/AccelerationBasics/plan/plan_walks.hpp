// Walks over a bound plan, before or after its correlated subqueries have become joins.
#pragma once
#include "expressions.hpp"
#include "Plugins/DuckDBPostgres/passes/effects.hpp"

#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/operator/logical_dependent_join.hpp"
#include "Plugins/DuckDBScan/walks.hpp"

namespace lbx {

using LogicalPlan = unique_ptr<duckdb::LogicalOperator>;
using TableSet = duckdb::unordered_set<idx_t>;

// Children before their parents. `visit` may put another operator in the place.
void EachPlace(LogicalPlan &plan, const std::function<void(LogicalPlan &)> &visit);
// The expressions of all operators, without their parts.
void EachExpression(duckdb::LogicalOperator &plan, const std::function<void(Bound &)> &visit);
bool Contains(duckdb::LogicalOperator &plan, duckdb::LogicalOperatorType type);
// The columns that the operator's own expressions read.
void EachColumnRead(duckdb::LogicalOperator &op, const std::function<void(const BoundColumnRefExpression &)> &visit);

// The table indexes that are defined anywhere in the plan, and those of the columns that it gives.
TableSet DefinedTables(duckdb::LogicalOperator &plan);
TableSet OutputTables(duckdb::LogicalOperator &plan);
// Whether it reads a column, and none of another table.
bool ReadsOnly(const Expression &expression, const TableSet &tables);
// Whether it reads a column that it does not define, as a correlated subquery does.
bool ReadsOuterColumns(duckdb::LogicalOperator &plan);
// The places of the readers of a WITH item.
void CollectReaders(LogicalPlan &plan, idx_t item, vector<LogicalPlan *> &readers);

// Everywhere but in `except` and below it.
void RenameColumns(duckdb::LogicalOperator &root, const vector<duckdb::ColumnBinding> &before,
                   const vector<duckdb::ColumnBinding> &after, const duckdb::LogicalOperator *except = nullptr);
// For an expression that leaves a correlated subquery.
void ResetDepth(Bound &expression);
// Into the filter at the top of the plan, or a new one.
void AddFilter(LogicalPlan &plan, Bound condition);
// Copies of the conjuncts of a filter or join, with constants on the right.
vector<Bound> ConditionsOf(duckdb::LogicalOperator &op);
// INNER for a cross product, and INVALID for what is no join.
duckdb::JoinType JoinTypeOf(const duckdb::LogicalOperator &op);
// Whether each row of a join has the values of a row of this input, and never NULLs in their place.
bool KeepsRowsOf(const duckdb::LogicalOperator &join, idx_t side);
// Whether it has more than scans, joins, filters and projections.
bool HasBlockBelow(duckdb::LogicalOperator &plan);
// Whether it takes the columns of its inputs by their positions.
bool ReadsByPosition(const duckdb::LogicalOperator &op);

// The scan and its column that a column of the plan repeats, through operators that change no value.
struct ColumnOrigin {
	duckdb::LogicalGet *scan = nullptr;
	column_t column = 0;

	// Estimated. Without a scan there may be any number.
	idx_t DistinctValues() const;
	// By that estimate.
	bool LooksUnique() const;
};
ColumnOrigin OriginOf(duckdb::LogicalOperator &plan, const Expression &column);

// Adds the columns whose NULL makes the expression NULL.
void AddStrictColumns(const Expression &expression, duckdb::column_binding_set_t &columns);
// Whether computing it once more costs about as little as reading a column: it parses and builds no text.
bool IsCheap(const Expression &expression);

// plan_key.cpp. Replaces time functions by their values, and returns whether there were any.
bool FoldClock(ClientContext &context, duckdb::LogicalOperator &plan);
// Empty for a plan that cannot be compared.
string PlanKey(ClientContext &context, duckdb::LogicalOperator &plan);
// volatility.cpp
lbx_state StateDependenciesOf(const Expression &expression);
lbx_state StateDependenciesOf(duckdb::LogicalOperator &plan);
// Replaces the date, and the clock truncated to an hour or more, by their values. Returns whether there were any.
bool FoldCalendar(ClientContext &context, Bound &expression);
void MarkClockFunctions(ClientContext &context);
// How often this thread has run one of them.
uint64_t ClockReadsOfThread();

} // namespace lbx
