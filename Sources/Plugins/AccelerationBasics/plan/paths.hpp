// The operators between an aggregate and the scan of a dataset, and the limit above it.
#pragma once
#include "plan_walks.hpp"

namespace lbx {

// Their places, from the scan upwards.
using Path = vector<unique_ptr<duckdb::LogicalOperator> *>;

// A fetch from anywhere in memory takes as long as scanning so many rows.
constexpr idx_t SCANNED_ROWS_PER_FETCH = 32;

// To the fact: a dataset or table, or UNION ALL over one, whose rows pass, repeat or are dropped by their own values.
// Of two that are joined it is the many side, and where that is not known the larger. Empty if there is none.
Path FindPath(unique_ptr<duckdb::LogicalOperator> &plan);
idx_t RowsOf(const Path &path);
bool IsUnionAll(const duckdb::LogicalOperator &op);
bool IsJoin(const duckdb::LogicalOperator &op);
bool IsInnerJoin(const duckdb::LogicalOperator &op);
// Whether each row of this input passes, repeats or is dropped by its own values.
bool PassesRows(duckdb::LogicalOperator &op, idx_t side);
bool FillsWithNulls(duckdb::LogicalOperator &op, idx_t side);
// The place in the path of the highest outer join that fills the dataset's columns with NULLs, or 0.
idx_t LastFillingJoin(const Path &path);
// The place in the path of the lowest outer join that fills the dataset's columns with NULLs, or the path's size.
idx_t FirstFillingJoin(const Path &path);
// Whether it is a column under casts and truncations, which are NULL where that is.
bool KeepsNull(const Expression &expression);
// The rows of the largest dataset anywhere below the operator, short of another aggregate.
idx_t LargestDatasetRows(duckdb::LogicalOperator &plan);

// ORDER BY column LIMIT count above an operator, with nothing between them that drops rows.
struct Limit {
	idx_t count = 0;
	std::optional<duckdb::ColumnBinding> column;
	bool is_ascending = false;
};

// The limit as it holds for the input of the operator.
Limit LimitBelow(duckdb::LogicalOperator &op, const Limit &limit);

} // namespace lbx
