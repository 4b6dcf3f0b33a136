// Some rows of a snapshot, and the keys by which they are found.
#pragma once
#include "row_groups.hpp"

namespace lbx {

// Ascending row numbers by row group.
using RowSet = std::map<idx_t, std::vector<sel_t>>;
idx_t CountRows(const RowSet &rows);

inline bool IsVisibleRow(const lbx_row_group &group, idx_t row) {
	return row < group.rows && (!group.visible || group.visible[row / 64] >> row % 64 & 1);
}
// A bit for each row of the group. Those beyond its last row are 0.
std::vector<uint64_t> VisibleBits(const lbx_row_group &group);
// Tables and stored subqueries hide rows instead of rewriting their row groups, so each row keeps an id.
inline bool HasRowIDs(const Snapshot &rows) {
	return rows.GroupCount() > 0 && rows.Group(0).first_row_id >= 0;
}
// The snapshot as a live relation's, in which only these rows are visible; with null, all of its own.
shared_ptr<Snapshot> Restricted(const shared_ptr<Snapshot> &whole, const RowSet *rows);

// An earlier version, from its groups by their first row ids. Null if `later` no longer has the cells of all its rows.
shared_ptr<Snapshot> Rewound(const shared_ptr<Snapshot> &later, const std::map<int64_t, ShownRows> &shown);

// A key is an integer's value, and the hash of a wider value. Values with one hash are simply one key: whoever selects
// rows by keys gets those of all such values.
bool IsKeyType(const LogicalType &type);

class KeySet {
public:
	void Add(int64_t key) { keys.push_back(key); }
	// After the last Add, and before anything else.
	void Seal();
	bool Contains(int64_t key) const {
		auto bit = BitOf(key);
		return filter[bit / 64] >> bit % 64 & 1 && std::binary_search(keys.begin(), keys.end(), key);
	}
	bool Overlaps(int64_t low, int64_t high) const;
	idx_t Count() const { return keys.size() + has_null; }
	const std::vector<int64_t> &Values() const { return keys; }

	bool has_null = false;

private:
	idx_t BitOf(int64_t key) const { return uint64_t(key) * 0x9E3779B97F4A7C15 >> shift; }

	std::vector<int64_t> keys;
	// It spares most misses the search.
	std::vector<uint64_t> filter;
	int shift = 0;
};

class KeyDirectory;

// Where the rows of a relation have their key.
struct KeyColumn {
	column_t column = 0;
	// Otherwise a row with NULL has no key, as in a join.
	bool takes_null = false;
	// Set if the key is a time's day or the like. It reads the column as reference 0, and differs from it by less than
	// `bucket_days`.
	shared_ptr<Expression> bucket;
	int64_t bucket_days = 0;
};

void AddKeysOfRows(ClientContext &context, const Snapshot &snapshot, const KeyColumn &column, const RowSet &rows,
                   KeySet &keys);
// The visible rows with these keys, from a row group on. Nothing if there are more than `rows_max`.
std::optional<RowSet> RowsWithKeys(ClientContext &context, const Snapshot &snapshot, const KeyColumn &column,
                                   const KeySet &keys, KeyDirectory &directory, idx_t rows_max, idx_t first_group = 0);

} // namespace lbx
