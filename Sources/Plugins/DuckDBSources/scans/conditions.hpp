// Which conditions a source may get, in loads and in fallback: through its reader, or in a delegated query.
#pragma once
#include "Plugins/DuckDBPostgres/functions/binding.hpp"

namespace lbx::scans {
using namespace duckdb;

// LAKE is Parquet, Delta or DuckLake. SQL is an engine that gets a delegated query, in which texts are compared by
// their bytes. SQL_COLLATED is one that cannot be made to do so.
enum class Reader { LAKE, ICEBERG, POSTGRES, MYSQL, SQL, SQL_COLLATED, OTHER };

// The list itself: whether the source compares values of a type as we do, with this constant or with each other.
bool ComparesAlike(Reader reader, ExpressionType comparison, const LogicalType &type, const Value *constant = nullptr);

// A condition that passes at least the rows of `condition`, also by the reader's own rules. Null if none is known.
Bound ConditionForSource(Reader reader, const Expression &condition);

} // namespace lbx::scans
