// Which vectors of a row group may have a key. With it a patch decodes a few vectors, also where keys are texts or lie
// in no order.
#pragma once
#include "row_sets.hpp"

namespace lbx {

// Of one column of one row group, with its hidden rows.
class GroupKeys {
public:
	static constexpr idx_t VECTORS_MAX = 64;

	// The keys of each vector.
	explicit GroupKeys(const std::vector<std::vector<int64_t>> &vectors);

	// A bit for each vector.
	uint64_t VectorsWith(const KeySet &keys) const;
	idx_t Bytes() const { return entries.size() * sizeof(entries[0]) + bounds.size() * sizeof(bounds[0]); }

private:
	// By vector, for keys that lie about in order.
	std::vector<std::pair<int64_t, int64_t>> bounds;
	// For any others, ascending: a key's hash, with a vector's number in the lowest bits.
	std::vector<uint32_t> entries;
};

// Follows the versions of one relation, on one thread at a time.
class KeyDirectory {
public:
	// Before `Find`. Forgets the row groups that this version lacks.
	void Follow(const Snapshot &rows);
	// Null for a group that may still change, at the first request for it, and without room.
	const GroupKeys *Find(idx_t group, column_t column, const std::function<GroupKeys()> &build);

private:
	// An epoch, or 0 without one, and a place in it.
	using GroupID = std::pair<uint64_t, idx_t>;

	vector<GroupID> ids;
	std::map<GroupID, std::map<column_t, std::optional<GroupKeys>>> groups;
	idx_t bytes = 0;
};

} // namespace lbx
