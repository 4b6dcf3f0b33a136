// A few rows that are joined to a large dataset by its key fetch their partners through the join index, where a hash
// join would read all rows between the least key and the greatest:
//
//   SELECT d.id, p.odometer FROM drives d LEFT JOIN positions p ON p.id = d.start_position
//   SELECT d.id, lookup(p.odometer, d.start_position) FROM drives d
#pragma once
#include "../derived/derived.hpp"
#include "dimension.hpp"

namespace lbx {

// A fetch from anywhere in memory takes as long as scanning so many rows.
constexpr idx_t SCANNED_ROWS_PER_FETCH = 32;

// For the joins that no aggregate has taken. The plan cannot be serialized afterwards.
void PlanIndexJoins(duckdb::Optimizer &optimizer, FactsState &state, LogicalPlan &plan);

// unique_columns.cpp. The rows of a dataset by one column, or by `key`, which widens it. Null if a value repeats, or
// its index is too large or not built yet.
shared_ptr<const Dimension> DimensionByKey(ClientContext &context, duckdb::LogicalGet &scan, const Expression &key);

} // namespace lbx
