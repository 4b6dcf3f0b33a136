// The index of a changed dimension: that of an earlier version for the row groups that are still there, and a small one
// of the others. A row group is known by its epoch, and may since have moved, or lost rows.
#include "../changes/row_sets.hpp"
#include "join_index.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Below this a whole index is built in a few milliseconds, and spares each lookup a second probe.
constexpr idx_t LAYERED_ROWS_MIN = 200'000;
// The changed groups are indexed again with each version. Beyond this share of the others they get a new base.
constexpr idx_t KEPT_ROWS_PER_CHANGED_ROW = 8;

std::vector<uint64_t> VisibleRows(const lbx_row_group &group) {
	std::vector<uint64_t> bits(group.visible, group.visible + (group.visible ? (group.rows + 63) / 64 : 0));
	if (!bits.empty() && group.rows % 64) {
		bits.back() |= UINT64_MAX << group.rows % 64;
	}
	return bits;
}

// An older snapshot, or one after a rollback, can see rows that the index lacks.
bool ShowsMore(const std::vector<uint64_t> &now, const std::vector<uint64_t> &before) {
	for (idx_t word = 0; word < before.size(); word++) {
		if ((now.empty() ? UINT64_MAX : now[word]) & ~before[word]) {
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
	    dimension.HasValidity()) {
		return;
	}
	// Two columns can swap the names that the definition has.
	lineage = rows->dataset.id + " " + dimension.definition;
	for (auto &column : rows->names) {
		lineage += std::to_string(column.size()) + ":" + column;
	}
	for (auto [epoch, count] : rows->dataset.epochs) {
		auto cells = HasRowIDs(*rows) ? epoch & ~uint64_t(LBX_HIDDEN_ROWS_MASK) : epoch;
		for (uint32_t i = 0; i < count; i++) {
			auto &group = rows->Group(groups.size());
			groups.push_back({{cells, i}, group.rows, VisibleRows(group)});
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
	std::map<Group::Id, idx_t> unclaimed;
	idx_t earlier_rows = 0, kept_rows = 0, changed_rows = 0;
	for (idx_t group = 0; group < earlier->groups.size(); group++) {
		unclaimed[earlier->groups[group].id] = group;
		earlier_rows += earlier->groups[group].rows;
	}
	std::vector<uint32_t> moves(earlier->groups.size(), NO_PLACE);
	for (auto group : all) {
		auto &now = groups[group];
		bool is_open = now.id.first == 0;
		auto found = is_open ? unclaimed.end() : unclaimed.find(now.id);
		auto before = found == unclaimed.end() ? nullptr : &earlier->groups[found->second];
		if (before && before->rows == now.rows && !ShowsMore(now.visible, before->visible)) {
			moves[found->second] = group;
			kept_rows += now.rows;
			unclaimed.erase(found);
		} else {
			changed.push_back(group);
			changed_rows += is_open ? 0 : now.rows;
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
			group != NO_PLACE && (groups[group].visible.empty() || groups[group].visible[row / 64] >> row % 64 & 1);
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
