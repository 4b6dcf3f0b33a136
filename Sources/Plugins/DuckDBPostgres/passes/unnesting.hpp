// Subqueries that read an outer row, as joins (unnesting.cpp). outer_values.cpp says which are left to the engine.
#pragma once
#include "../functions/binding.hpp"

#include "duckdb/planner/operator/logical_aggregate.hpp"
#include "duckdb/planner/operator/logical_dependent_join.hpp"

namespace lbx {

// A column of a plan, or of an outer row.
struct PlanColumn {
	duckdb::ColumnBinding binding;
	LogicalType type;

	Bound Read() const;
};
using PlanColumns = vector<PlanColumn>;

// The columns of a join's left side that its right side reads.
PlanColumns OuterColumns(duckdb::LogicalOperator &join);
// Whether outer rows with equal values may get different answers.
bool RunsForEachRow(duckdb::LogicalOperator &subquery, const PlanColumns &outer);
// Whether it gives a row without getting one.
bool HasGrandTotal(const duckdb::LogicalAggregate &aggregate);
// Makes correlated subqueries compare with the outer row before they compute anything. False if there are none.
bool TestCorrelationsFirst(ClientContext &context, duckdb::LogicalOperator &plan);
// Subqueries inside it that read nothing from outside themselves stay as they are.
void UnnestSubquery(duckdb::Binder &binder, duckdb::LogicalDependentJoin &join);

} // namespace lbx
