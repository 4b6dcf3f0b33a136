#pragma once
#include "../functions/binding.hpp"

#include "duckdb/planner/logical_operator.hpp"

namespace lbx::optimizer {

// A copy of the expression with the row's values in the place of the table's columns.
Bound WithRow(const duckdb::Expression &expression, idx_t table, const vector<Bound> &row);

// The expression for each row of VALUES or of a constant array's unnest, with the row's values in the place of its
// columns. Filters on the way are ignored. Empty for any other plan, and for more than `rows_max` rows.
vector<Bound> ListedValues(ClientContext &context, const duckdb::Expression &expression, duckdb::LogicalOperator &plan,
                           idx_t rows_max);

} // namespace lbx::optimizer
