#pragma once
#include "shaped_text.hpp"

#include "duckdb/planner/planner.hpp"

namespace lbx {

// Binds a prepared statement for a run, inside a transaction. The plan is a copy if the connection has a shaped text,
// and a kept binding fits that.
unique_ptr<duckdb::Planner> BindWithValues(ClientContext &context, const duckdb::SQLStatement &translated,
                                           const ParameterValues &values);

} // namespace lbx
