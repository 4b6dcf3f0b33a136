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
// The visible rows of a group that an earlier version of it did not show, in ascending order.
std::vector<uint32_t> RowsShownSince(const lbx_row_group &group, const ShownRows &before);

// Random. With it the versions of one process differ from those of all others.
uint64_t ProcessNonce();
// Equal only for versions that share all their row groups, and show the same rows of them. It reads no cell, so only
// DifferenceOf can tell whether other versions have the same values.
string PlacesOf(const Snapshot &rows);

} // namespace lbx
