// An ordinary scan of a dataset asks the indexes of the scan kernels for its rows before it starts.
#pragma once
#include "snapshot.hpp"

#include "duckdb/planner/table_filter.hpp"

namespace lbx {

struct ScanBindData;

// By row group. No other row of such a group passes the filters.
using FoundRows = std::unordered_map<idx_t, std::vector<uint32_t>>;

FoundRows FindRowsByIndex(ClientContext &context, const ScanBindData &scan, const shared_ptr<Snapshot> &rows,
                          const vector<column_t> &columns, const duckdb::TableFilterSet &filters,
                          const vector<idx_t> &groups);

} // namespace lbx
