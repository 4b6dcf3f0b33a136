// Rewrites that spare a plan most rows of its largest relation, where no aggregate stands directly above that.
#pragma once
#include "../joins/join_tree.hpp"

namespace lbx {

// with_items.cpp. Gives each reader of a WITH item that only filters and projects a large relation its own scan.
void InlinePlainItems(duckdb::Binder &binder, unique_ptr<duckdb::LogicalOperator> &plan);
// A copy with the same column ids under a new table index.
unique_ptr<duckdb::LogicalOperator> CopyScan(duckdb::Binder &binder, const duckdb::LogicalGet &scan);

// first_rows.cpp
bool HasRanking(duckdb::LogicalOperator &plan);
// Rewrites an aggregate, and returns whether it could.
using Accelerate = std::function<bool(duckdb::LogicalOperator &)>;
void PlanFirstRows(duckdb::Binder &binder, JoinSearch &search, duckdb::LogicalOperator &plan,
                   const Accelerate &accelerate);

// limits.cpp. Returns whether it has changed the plan.
bool LimitBeforeOuterJoins(ClientContext &context, FactsState &state, duckdb::LogicalOperator &plan);

} // namespace lbx
