// What the catalog and the scan ask of the plugins above them. Each plugin sets its members when the program loads.
#pragma once
#include "catalog.hpp"

#include "duckdb/planner/table_filter.hpp"

namespace lbx {

class JoinKeySet;
struct ScanBindData;

// By row group. No other row of such a group passes the filters.
using FoundRows = std::unordered_map<idx_t, std::vector<uint32_t>>;

struct Layers {
	static Layers &Get() {
		static Layers layers;
		return layers;
	}

	// Set by DuckDBPostgres. The view is a StoredView.
	shared_ptr<duckdb::CatalogEntry> (*make_view)(RelationCatalog &, RelationSchema &, duckdb::CreateViewInfo &);
	bool (*has_row_policy)(ClientContext &, const ScanBindData &);

	// Set by AccelerationPlanner. An ordinary scan asks the indexes of the scan kernels for its rows before it starts.
	FoundRows (*find_rows_by_index)(ClientContext &, const ScanBindData &, const shared_ptr<Snapshot> &rows,
	                                const vector<column_t> &columns, const duckdb::TableFilterSet &,
	                                const vector<idx_t> &groups);
	// The same for the rows that may have one of the keys in a column.
	FoundRows (*find_rows_by_keys)(ClientContext &, const ScanBindData &, const shared_ptr<Snapshot> &rows, column_t,
	                               const JoinKeySet &, const vector<idx_t> &groups);
};

} // namespace lbx
