// The index of a changed dimension: that of an earlier version for the row groups that are still there, and a small one
// of the others. Such a row group may since have moved, or lost rows.
#include "../changes/row_sets.hpp"
#include "join_index.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Below this a whole index is built in a few milliseconds, and spares each lookup a second probe.
constexpr idx_t LAYERED_ROWS_MIN = 200'000;
// The changed groups are indexed again with each version. Beyond this share of the others they get a new base.
constexpr idx_t KEPT_ROWS_PER_CHANGED_ROW = 8;

// An older snapshot, or one after a rollback, can see rows that the index lacks.
bool ShowsMore(const lbx_row_group &group, const ShownRows &before) {
	if (group.rows != before.count) {
		return true;
	}
	auto now = before.bits.empty() ? before.bits : VisibleBits(group);
	for (idx_t word = 0; word < now.size(); word++) {
		if (now[word] & ~before.bits[word]) {
			return true;
		}
	}
	return false;
}

} // namespace

void JoinIndex::NoteGroups(const Dimension &dimension) {
	auto rows = dimension.Rows();
	// Where keys may repeat only one of their rows is indexed, and periods are sorted across the groups.
	if (rows->RowCount() < LAYERED_ROWS_MIN || rows->dataset.id.empty() || dimension.allows_duplicates ||
	    dimension.HasValidity() || (HasRowIDs(*rows) && rows->dataset.epochs.size() != rows->GroupCount())) {
		return;
	}
	// Two columns can swap the names that the definition has.
	lineage = rows->dataset.id + " " + dimension.definition;
	for (auto &column : rows->names) {
		lineage += std::to_string(column.size()) + ":" + column;
	}
	group_ids = GroupIDs(*rows);
	for (idx_t group = 0; group < rows->GroupCount(); group++) {
		groups.push_back(ShownIn(rows->Group(group)));
		// A group that still takes rows has no epoch, and is indexed with each version.
		if (HasRowIDs(*rows) && rows->dataset.epochs[group].first == 0) {
			group_ids[group] = {};
		}
	}
}

vector<idx_t> JoinIndex::Inherit(const Snapshot &rows, shared_ptr<JoinIndex> earlier) {
	vector<idx_t> all(rows.GroupCount()), changed;
	std::iota(all.begin(), all.end(), 0);
	earlier = earlier && earlier->base ? earlier->base : earlier;
	if (!earlier || lineage.empty() || earlier->lineage != lineage || groups.size() != all.size()) {
		return all;
	}
	auto successors = SuccessorsOf(earlier->group_ids, group_ids);
	std::vector<uint32_t> moves(successors.size(), NO_PLACE);
	vector<bool> is_kept(all.size());
	idx_t earlier_rows = 0, kept_rows = 0, changed_rows = 0;
	for (idx_t group = 0; group < successors.size(); group++) {
		auto &before = earlier->groups[group];
		earlier_rows += before.count;
		if (successors[group].IsValid() && !ShowsMore(rows.Group(successors[group].GetIndex()), before)) {
			moves[group] = successors[group].GetIndex();
			is_kept[moves[group]] = true;
			kept_rows += before.count;
		}
	}
	for (auto group : all) {
		if (!is_kept[group]) {
			changed.push_back(group);
			changed_rows += group_ids[group].first == 0 ? 0 : groups[group].count;
		}
	}
	if (changed_rows * KEPT_ROWS_PER_CHANGED_ROW > kept_rows || 2 * kept_rows < earlier_rows) {
		return all;
	}
	std::tie(base, base_groups) = std::tuple(std::move(earlier), std::move(moves));
	return changed;
}

idx_t JoinIndex::FindInBase(DataChunk &keys, uint32_t *places) const {
	base->Find(keys, places);
	idx_t found = 0;
	for (idx_t i = 0; i < keys.size(); i++) {
		auto group = places[i] == NO_PLACE ? NO_PLACE : base_groups[places[i] / Dimension::GROUP_PLACES];
		auto row = places[i] % Dimension::GROUP_PLACES;
		bool is_visible =
			group != NO_PLACE && (groups[group].bits.empty() || groups[group].bits[row / 64] >> row % 64 & 1);
		places[i] = is_visible ? group * Dimension::GROUP_PLACES + row : NO_PLACE;
		found += is_visible;
	}
	return found;
}

void JoinIndex::Find(DataChunk &arguments, uint32_t *places) const {
	if (!base) {
		return FindInOwn(arguments, places);
	}
	if (FindInBase(arguments, places) < arguments.size() && key_count > 0) {
		uint32_t own[STANDARD_VECTOR_SIZE];
		FindInOwn(arguments, own);
		std::transform(places, places + arguments.size(), own, places, MinValue<uint32_t>);
	}
}

} // namespace lbx
