// What has changed between two versions of a dataset, a table or a mirror. Writers record nothing for it.
#pragma once
#include "row_sets.hpp"

namespace lbx {

// As multisets in the compared columns: after = before - went + came.
struct Difference {
	RowSet went, came;

	bool IsEmpty() const { return went.empty() && came.empty(); }
};

// Both must have one definition. Rows with the same bytes in `columns` cancel, wherever they lie, so neither a change
// of another column nor a compaction is a difference. Nothing if more than `rows_max` rows have changed or moved.
std::optional<Difference> DifferenceOf(const Snapshot &before, const Snapshot &after, const vector<column_t> &columns,
                                       idx_t rows_max);

} // namespace lbx
