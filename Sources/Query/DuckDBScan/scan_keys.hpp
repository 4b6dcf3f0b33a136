// A scan of a table asks an index for its rows if its conditions leave only a few values for the index's columns.
// The conditions stay in the plan, so the index need only find a superset of the rows that pass.
#pragma once
#include "scan.hpp"

namespace lbx {

// What the conditions above a scan say about its rows. DuckDBPostgres/optimizer/index_keys.cpp finds these.
struct ScanKeys {
	struct Column {
		LogicalType type;
		// They read no row, but may have parameters. An integer may be of another width than the column.
		vector<unique_ptr<duckdb::Expression>> values;
	};
	// By column, numbered as in lbx_key_values.
	std::map<uint32_t, Column> columns;
};

// The rows for a scan that is starting; null if no index helps. `filters` add the keys of finished joins.
shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
                                optional_ptr<duckdb::TableFilterSet> filters);

} // namespace lbx
