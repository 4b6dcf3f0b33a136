// A plan as people and tests look at it.
#pragma once
#include "plan_walks.hpp"

namespace lbx {

// One indented line for each operator, with its expressions. Long lines are cut.
string PlanText(duckdb::LogicalOperator &plan);
// It changes with operators and expressions, but not when a filter's AND is split into its parts.
duckdb::hash_t Fingerprint(duckdb::LogicalOperator &plan);
// Describes a column that is read where no input gives it, or with another type. Empty if there is none. Resolves the
// operators' types.
string FindBindingFault(duckdb::LogicalOperator &plan);

} // namespace lbx
