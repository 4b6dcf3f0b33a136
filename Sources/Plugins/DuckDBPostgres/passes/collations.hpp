#pragma once
#include "passes.hpp"

namespace lbx {

BindPass ApplyCollations;
// To the expression of an index, whose columns are numbered as in the scan's table.
void CollateIndexedExpression(ClientContext &context, duckdb::LogicalGet &get,
                              duckdb::unique_ptr<duckdb::Expression> &expression);

} // namespace lbx
