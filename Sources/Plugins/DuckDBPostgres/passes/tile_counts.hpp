#pragma once
#include "passes.hpp"

namespace lbx {

// ntile(n) reads n in the first row of its partition, and the engine in each row:
//
//   ntile(n) OVER w        ntile(first_value(n) OVER w) OVER w
void FixTileCounts(duckdb::Binder &binder, duckdb::LogicalOperator &plan);

} // namespace lbx
