// One thread's evaluation of a condition by key sets, on the rows of a row group.
#pragma once
#include "decode.hpp"
#include "key_conditions.hpp"

#include "duckdb/common/types/vector_cache.hpp"

namespace lbx {

class KeyFilter {
public:
	explicit KeyFilter(const KeyMembership &membership) : membership(membership), decoded(membership.any.size()) {}

	// Before the rows of a group. With `is_listed` only few of them follow.
	void Enter(const Snapshot &snapshot, idx_t group, bool is_listed);
	// Where the column has few codes, they are looked up in a table. Then this is true, and `Select` is not needed.
	bool HasTable() const { return !table.empty(); }
	void Mask(const Snapshot &snapshot, idx_t group, idx_t start, idx_t count, bool and_it, uint8_t *mask) const;
	// `selected` has the rows of the slice. Keeps those that pass, and returns how many.
	idx_t Select(const Snapshot &snapshot, idx_t group, const Slice &slice, sel_t *selected);

	// For the rest of the row group.
	bool is_dropped = false;
	const KeyMembership &membership;

private:
	struct Decoded {
		unique_ptr<duckdb::VectorCache> cache;
		unique_ptr<Vector> values;
	};

	std::vector<Decoded> decoded;
	std::vector<uint8_t> table;
};

} // namespace lbx
