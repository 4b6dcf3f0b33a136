// Which rows of its inputs a subquery needs for the rows of some keys (ADR 0050).
//
//   SELECT b.id, p.name, sum(i.price) FROM items i JOIN bookings b ON b.id = i.booking JOIN parties p ON p.id = b.party
//   GROUP BY 1, 2
//
//   key b.id:  bookings.id is a key; items.booking is a key; parties.id is the party of one of those bookings
//
// The invariant: the rows of those keys stay the same if any other rows are removed from the inputs. So a change can
// matter only to the keys that it reaches by these paths, backwards.
#pragma once
#include "Plugins/AccelerationBasics/changes/row_sets.hpp"
#include "Plugins/AccelerationBasics/plan/liveness.hpp"

namespace lbx {

struct KeyPath {
	// An index into the subquery's inputs. A relation that is scanned twice is two of them.
	idx_t input;
	// Nothing if every key may need all rows.
	std::optional<KeyColumn> own;
	// An earlier path, and the column of its rows whose values `own` must have. Without one they are the keys.
	std::optional<idx_t> parent;
	column_t parent_column = 0;
	// An estimate, for one key.
	double rows = 0;
};

struct KeyPaths {
	// Whether the plan gives only rows of those keys, when its inputs have only the rows on these paths.
	bool has_key = false;
	// One for each scan that the result depends on.
	vector<KeyPath> paths;
};

// `key` is a column of the plan. With `liveness`, the joins that nobody reads are left out.
KeyPaths FindKeyPaths(duckdb::LogicalOperator &plan, std::optional<duckdb::ColumnBinding> key,
                      const vector<ScanBindData *> &inputs, const Liveness *liveness);

} // namespace lbx
