#include "row_sets.hpp"

namespace lbx {
using namespace duckdb;

vector<GroupID> GroupIDs(const Snapshot &rows) {
	vector<GroupID> ids;
	if (HasRowIDs(rows)) {
		for (idx_t group = 0; group < rows.GroupCount(); group++) {
			ids.emplace_back(UINT64_MAX, rows.FirstRowID(group));
		}
		return ids;
	}
	for (auto [epoch, count] : rows.dataset.epochs) {
		for (idx_t i = 0; i < count; i++) {
			ids.emplace_back(epoch, i);
		}
	}
	return ids.size() == rows.GroupCount() ? ids : vector<GroupID>(rows.GroupCount());
}

vector<optional_idx> SuccessorsOf(const vector<GroupID> &before, const vector<GroupID> &after) {
	std::multimap<GroupID, idx_t> unmatched;
	for (idx_t group = 0; group < before.size(); group++) {
		unmatched.emplace(before[group], group);
	}
	vector<optional_idx> successors(before.size());
	for (idx_t group = 0; group < after.size(); group++) {
		if (auto found = after[group].first ? unmatched.find(after[group]) : unmatched.end();
		    found != unmatched.end()) {
			successors[found->second] = group;
			unmatched.erase(found);
		}
	}
	return successors;
}

ShownRows ShownIn(const lbx_row_group &group) {
	return {group.rows, group.visible ? VisibleBits(group) : std::vector<uint64_t>()};
}

} // namespace lbx
