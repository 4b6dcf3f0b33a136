#include "row_sets.hpp"

#include <random>

#define XXH_INLINE_ALL
#include <xxhash.h>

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

std::vector<uint32_t> RowsShownSince(const lbx_row_group &group, const ShownRows &before) {
	std::vector<uint32_t> rows;
	auto now = before.bits.empty() ? before.bits : VisibleBits(group);
	for (idx_t word = 0; word < MinValue(now.size(), before.bits.size()); word++) {
		for (auto left = now[word] & ~before.bits[word]; left != 0; left &= left - 1) {
			rows.push_back(word * 64 + __builtin_ctzll(left));
		}
	}
	for (idx_t row = before.bits.empty() ? before.count : 64 * before.bits.size(); row < group.rows; row++) {
		if (IsVisibleRow(group, row)) {
			rows.push_back(row);
		}
	}
	return rows;
}

uint64_t ProcessNonce() {
	static const uint64_t nonce = uint64_t(std::random_device()()) << 32 | std::random_device()();
	return nonce;
}

string PlacesOf(const Snapshot &rows) {
	auto &table = rows.dataset.source_snapshot;
	if (rows.GroupCount() == 0) {
		return "no rows";
	} else if (!rows.IsOfTable() || !HasRowIDs(rows) || table.empty()) {
		return "snapshot " + std::to_string(ProcessNonce() + rows.serial);
	}
	// Nobody knows the seed, so nobody can hide rows in a pattern that passes for an earlier one.
	XXH3_state_t state;
	XXH3_INITSTATE(&state);
	XXH3_128bits_reset_withSeed(&state, ProcessNonce());
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		auto &own = rows.Group(group);
		// Mostly its epoch tells which rows are hidden.
		uint64_t epoch = group < rows.dataset.epochs.size() ? rows.dataset.epochs[group].first : 0;
		auto bits = epoch & LBX_HIDDEN_ROWS_MASK ? std::vector<uint64_t>() : ShownIn(own).bits;
		uint64_t head[] = {uint64_t(own.first_row_id), own.rows, epoch, bits.size()};
		XXH3_128bits_update(&state, head, sizeof(head));
		XXH3_128bits_update(&state, bits.data(), bits.size() * sizeof(uint64_t));
	}
	auto hash = XXH3_128bits_digest(&state);
	return table + " " + std::to_string(hash.high64) + "." + std::to_string(hash.low64);
}

} // namespace lbx
