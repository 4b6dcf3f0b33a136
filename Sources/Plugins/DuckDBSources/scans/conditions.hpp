// Which conditions the reader of a source may get, in loads and in fallback.
#pragma once
#include "Plugins/DuckDBPostgres/functions/binding.hpp"

namespace lbx::scans {
using namespace duckdb;

// LAKE is Parquet, Delta or DuckLake.
enum class Reader { LAKE, ICEBERG, POSTGRES, MYSQL, OTHER };

// A condition that passes at least the rows of `condition`, also by the reader's own rules. Null if none is known.
Bound ConditionForSource(Reader reader, const Expression &condition);

// Whether the reader may get comparisons with values that are not known yet, such as the keys of a join.
bool TakesAnyValue(Reader reader, const LogicalType &type);

} // namespace lbx::scans
