// Which row groups two versions of a relation share. Every comparison of versions begins here.
#pragma once
#include "../plan/expressions.hpp"

namespace lbx {

// An epoch and a place in it, or a row id. Without an identity the first is 0.
using GroupID = std::pair<uint64_t, uint64_t>;
vector<GroupID> GroupIDs(const Snapshot &rows);
// For each row group of one version, the group of the other that has the same cells in the same places. It may have
// gained rows, or hidden some. This is the whole difference for what holds places instead of values.
vector<duckdb::optional_idx> SuccessorsOf(const vector<GroupID> &before, const vector<GroupID> &after);

// What a version showed of a row group. Without bits it showed all its rows.
struct ShownRows {
	uint32_t count;
	std::vector<uint64_t> bits;
};
ShownRows ShownIn(const lbx_row_group &group);

} // namespace lbx
