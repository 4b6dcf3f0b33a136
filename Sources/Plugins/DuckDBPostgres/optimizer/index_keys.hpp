// The scans of a statement that changes or locks rows may use the tables' indexes (DuckDBScan/scan_keys.hpp).
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/planner/logical_operator.hpp"

namespace lbx {

// Tells each scan the keys in the conditions above it. From then on no condition may be taken off its scan, so this
// runs after the planner of acceleration.
void AttachIndexKeys(ClientContext &context, duckdb::LogicalOperator &plan);

// The table indexes of the scans that would get all columns of a unique index.
std::set<idx_t> ScansByUniqueKey(ClientContext &context, duckdb::LogicalOperator &plan);

// What an index is over, with the columns numbered as in the table. Null for what only a session can bind, such as a
// user's function.
unique_ptr<duckdb::Expression> BindIndexedExpression(ClientContext &context, const string &sql,
                                                     duckdb::TableCatalogEntry &table, idx_t table_index);

// Lets two spellings of one constant compare as equal, such as 'english' and 'english'::regconfig.
void FoldConstants(ClientContext &context, unique_ptr<duckdb::Expression> &expression);

} // namespace lbx
