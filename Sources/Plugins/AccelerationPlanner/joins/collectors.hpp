// Where the collectors of derived relations stand while DuckDB optimizes a plan.
#pragma once
#include "derived.hpp"

namespace lbx {

// subplans.cpp. Puts them below the source that reads their rows, which is estimated to give `rows`.
void AttachCollectors(duckdb::Binder &binder, vector<LogicalPlan> collectors, idx_t rows,
                      duckdb::LogicalOperator &source);

} // namespace lbx
