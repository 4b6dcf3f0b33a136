// The filters that DuckDB pushed into a scan, evaluated a vector of a row group at a time, before any other column is
// touched.
//
// A filter is taken apart into leaves that must all hold. For each row group every leaf is settled against the zone map
// first (always true: dropped; never true: the group is skipped) and then gets the cheapest way of evaluation that the
// column's encoding allows:
//   RANGE    comparisons of integers with constants, joined to one interval a column, on the stored narrow values,
//            or on the decoded ones of a packed column
//   TABLE    any deterministic filter of a dictionary-encoded column: evaluated once on the dictionary, then looked up
//   NULLS    IS NULL and IS NOT NULL from the validity bits
//   GENERAL  DuckDB's own evaluation on the decoded values of the rows that are left
// RANGE, TABLE and NULLS write one byte a row, which is what compilers turn into vector instructions. Key sets, IN
// lists among them, come before GENERAL (key_filter.hpp).
#pragma once
#include "key_filter.hpp"

#include "duckdb/common/types/vector_cache.hpp"
#include "duckdb/planner/table_filter.hpp"
#include "duckdb/planner/table_filter_state.hpp"

namespace lbx {

struct Predicates {
	enum class Way : uint8_t { DROPPED, RANGE, TABLE, NULLS, GENERAL };

	struct Leaf {
		idx_t slot = 0; // index into the scan's columns
		const duckdb::TableFilter *filter = nullptr;
		unique_ptr<duckdb::TableFilterState> state;
		unique_ptr<duckdb::VectorCache> cache; // GENERAL: memory of the decoded values
		unique_ptr<Vector> values;
		int cost = 0;               // order of GENERAL leaves
		bool optional = false;      // a join's bound: rows that fail may be dropped, and need not be
		bool moving = false;        // the constant may change while the scan runs (the boundary of a Top-N)
		// For the current row group:
		Way way = Way::DROPPED;
		vector<uint8_t> table; // TABLE: one byte a code, and one for NULL
		lbx_column codes{};    // TABLE: what is looked up in it
	};

	// One interval of a column's stored values: stored - low <= span, in unsigned arithmetic of the stored width.
	struct Range {
		column_t column;
		uint64_t low;
		uint64_t span;
	};

	void Initialize(ClientContext &context, const vector<column_t> &columns,
	                duckdb::optional_ptr<duckdb::TableFilterSet> filters);
	void Add(const KeyMembership &membership) { key_filters.emplace_back(membership); }
	// Settles the leaves for a row group; false when none of its rows can pass.
	// `is_listed`: only `SelectAmong` follows, so nothing is prepared for the other rows.
	bool Enter(ClientContext &context, const Snapshot &snapshot, idx_t group, bool is_listed = false);
	// Keeps the visible and passing ones of at most a vector's rows; returns how many.
	idx_t SelectAmong(const Snapshot &snapshot, idx_t group, sel_t *selected, idx_t count);
	// Whether every row of the current group passes.
	bool AlwaysTrue() const {
		return always_true;
	}
	// Writes the numbers of the passing rows of start .. start + count to `selected`; returns how many.
	// `start` is a multiple of STANDARD_VECTOR_SIZE. Rows without a bit in `visible` do not pass, and no expression sees them: a cast might fail
	// on what is deleted. Null stands for all.
	idx_t Select(const Snapshot &snapshot, idx_t group, idx_t start, idx_t count, const uint64_t *visible, sel_t *selected);

private:
	void AddLeaves(ClientContext &context, idx_t slot, const duckdb::TableFilter &filter, bool optional);
	bool Settle(ClientContext &context, const Snapshot &snapshot, idx_t group, Leaf &leaf);
	bool SettleTable(ClientContext &context, const lbx_column &codes, Vector &values, Leaf &leaf);
	bool AddRange(const Snapshot &snapshot, idx_t group, const Leaf &leaf);
	void MaskStored(const Snapshot &snapshot, idx_t group, const Range &range, idx_t start, idx_t count, bool and_it);
	bool FillMask(const Snapshot &snapshot, idx_t group, idx_t start, idx_t count);
	Vector &DecodeFor(Leaf &leaf, const Snapshot &snapshot, idx_t group, const Slice &slice);
	idx_t SelectGeneral(const Snapshot &snapshot, idx_t group, Leaf &leaf, idx_t start, sel_t *selected, idx_t count,
	                    bool dense);

	vector<column_t> columns;
	vector<Leaf> leaves;
	std::vector<KeyFilter> key_filters;
	vector<Range> ranges;
	bool always_true = true;
	uint8_t mask[STANDARD_VECTOR_SIZE];
};

} // namespace lbx
