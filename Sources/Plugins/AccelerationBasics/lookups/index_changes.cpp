// The index of a changed dimension: that of an earlier version for the rows that are still there, and a small one of
// those that came since. Their row groups may have moved, or lost rows.
#include "../changes/row_sets.hpp"
#include "join_index.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// In nanoseconds. Below this a whole index is built for each version, which spares each lookup a second probe.
constexpr idx_t LAYERED_BUILD_COST_MIN = 1'200'000;
// The rows that came are indexed again with each version. Beyond this share of the others they get a new base.
constexpr idx_t KEPT_ROWS_PER_CHANGED_ROW = 8;

} // namespace

void JoinIndex::NoteGroups(const Dimension &dimension) {
	auto rows = dimension.Rows();
	// Where keys may repeat only one of their rows is indexed, and periods are sorted across the groups.
	auto &relation = rows->IsOfTable() ? rows->dataset.source_snapshot : rows->dataset.id;
	if (rows->RowCount() * RowCost(dimension) < LAYERED_BUILD_COST_MIN || relation.empty() ||
	    dimension.allows_duplicates || dimension.HasValidity()) {
		return;
	}
	// Two columns can swap the names that the definition has.
	lineage = relation + " " + dimension.definition;
	for (auto &column : rows->names) {
		lineage += std::to_string(column.size()) + ":" + column;
	}
	group_ids = GroupIDs(*rows);
	for (idx_t group = 0; group < rows->GroupCount(); group++) {
		groups.push_back(ShownIn(rows->Group(group)));
	}
}

CandidateRows JoinIndex::Inherit(const Snapshot &rows, shared_ptr<JoinIndex> earlier) {
	CandidateRows all{vector<idx_t>(rows.GroupCount()), {}, rows.RowCount()}, changed;
	std::iota(all.groups.begin(), all.groups.end(), 0);
	earlier = earlier && earlier->base ? earlier->base : earlier;
	if (!earlier || lineage.empty() || earlier->lineage != lineage || groups.size() != rows.GroupCount()) {
		return all;
	}
	auto successors = SuccessorsOf(earlier->group_ids, group_ids);
	std::vector<uint32_t> moves(successors.size(), NO_PLACE);
	idx_t earlier_rows = 0, kept_rows = 0;
	for (idx_t group = 0; group < successors.size(); group++) {
		auto &before = earlier->groups[group];
		earlier_rows += before.count;
		if (successors[group].IsValid()) {
			// An older snapshot, or one after a rollback, can also see earlier rows that the index lacks.
			moves[group] = successors[group].GetIndex();
			changed.found[moves[group]] = RowsShownSince(rows.Group(moves[group]), before);
			kept_rows += before.count;
		}
	}
	for (auto group : all.groups) {
		auto came = changed.found.find(group);
		if (auto count = came == changed.found.end() ? groups[group].count : came->second.size()) {
			changed.groups.push_back(group);
			changed.count += count;
		}
	}
	if (changed.count * KEPT_ROWS_PER_CHANGED_ROW > kept_rows || 2 * kept_rows < earlier_rows) {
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
		bool is_visible = group != NO_PLACE && row < groups[group].count &&
		                  (groups[group].bits.empty() || groups[group].bits[row / 64] >> row % 64 & 1);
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
