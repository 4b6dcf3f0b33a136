// Copies of a plan as DuckDB's binder has left it. DuckDB's own copy goes through serialization, which binds every
// function again, and knows no correlated subqueries.
#pragma once
#include "Plugins/AccelerationBasics/plan/plan_walks.hpp"

namespace lbx {

// If so, EachExpression also reaches all of its expressions.
bool CanCopyBound(duckdb::LogicalOperator &plan);

// The copy has the same table indexes. Each scan reads the relation that its name stands for in `state`. Null if that
// has other columns.
LogicalPlan CopyBound(ClientContext &context, const CatalogState &state, duckdb::LogicalOperator &plan);

Bound CopyWithPositions(const duckdb::Expression &expression);

} // namespace lbx
