// What lets a restriction to some keys pass an operator, for patches and for key sets alike.
#pragma once
#include "plan_walks.hpp"

namespace lbx {

// The column of an expression that only truncates a time, or moves it to another zone. Adds how far that may be.
const BoundColumnRefExpression *BucketedColumn(const Expression &value, int64_t &days);
// Of a DISTINCT or a window: whether each row's result depends only on rows with the same value of the column.
bool PartitionsBy(duckdb::LogicalOperator &op, const duckdb::ColumnBinding &column);

} // namespace lbx
