#pragma once
#include "duckdb/planner/logical_operator.hpp"

namespace lbx {

// Whether the plan makes a text, or a stored numeric without a precision, of a number that the engine may have given a
// larger scale than PostgreSQL does.
bool ShowsPaddedNumber(duckdb::LogicalOperator &plan);

} // namespace lbx
