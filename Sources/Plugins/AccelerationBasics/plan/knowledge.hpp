// What the operators of a plan prove of its rows: how many there are, and their keys.
#pragma once
#include "paths.hpp"

namespace lbx {

// What questions about a part of the plan need to know of the rest.
struct PlanKnowledge {
	explicit PlanKnowledge(ClientContext &context) : context(context) {}
	// Anew, after operators may have moved.
	void NoteItems(duckdb::LogicalOperator &plan);
	// Null unless the operator reads a WITH item.
	duckdb::LogicalOperator *DefinitionOf(duckdb::LogicalOperator &op) const;
	// Whether some of these columns are never NULL, and together differ in each row.
	virtual bool HasProvenKey(duckdb::LogicalGet &scan, const vector<column_t> &columns) = 0;

	ClientContext &context;
	// The WITH items by their indexes; and the rows of their definitions.
	std::map<idx_t, duckdb::LogicalOperator *> items;
	std::map<duckdb::LogicalOperator *, idx_t> item_rows;
	// The table indexes of ordered rows, each with a key of its rows or none.
	std::map<idx_t, vector<duckdb::ColumnBinding>> ordered;
	// Comparisons of a window function's result. Rows that fail one are dropped further up.
	vector<Bound> rank_conditions;
};

// row_bounds.cpp
// From the sizes of its relations. A join may give more.
idx_t RowsAtMost(PlanKnowledge &search, duckdb::LogicalOperator &plan);
// Nothing for another operator than a table function that estimates them. Filters do not count.
std::optional<idx_t> RowsOfGet(ClientContext &context, duckdb::LogicalOperator &op);

// keys.cpp
// Whether its operators, or a proven key, guarantee that no two rows agree in these columns.
bool IsUnique(PlanKnowledge &search, duckdb::LogicalOperator &plan, const vector<duckdb::ColumnBinding> &columns);

} // namespace lbx
