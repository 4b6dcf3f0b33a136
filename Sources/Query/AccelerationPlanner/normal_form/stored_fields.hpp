// Brings a field of a nested value from a dataset's scan to the operator that wants it. The scan reads one more
// subcolumn (DuckDBScan/subcolumns.hpp), and each operator on the way does with that what it did with the whole:
//
//   unnest(goods)  =>  unnest((goods).name)        lbx_element(goods, 1)  =>  lbx_element((goods).name, 1)
//
// Nothing that the statement computes moves down, so a row policy still comes first.
#pragma once
#include "list_calls.hpp"

namespace lbx {

class StoredFields {
public:
	explicit StoredFields(RuleContext &context) : context(context) {}

	// Whether a nested expression of `reader` only picks values from datasets' columns.
	bool IsStored(duckdb::LogicalOperator &reader, Expression &value) const;
	// Of such an expression: one of FieldsOf(its type).
	Bound Field(duckdb::LogicalOperator &reader, Expression &value, idx_t field);
	// Of such a list: one of the same lengths that has no fields.
	Bound FirstLeaf(duckdb::LogicalOperator &reader, Expression &list);
	// Last. DuckDB drops the other columns that are no longer read, but not these.
	void DropUnreadUnnests();

private:
	duckdb::ColumnBinding AddField(duckdb::LogicalOperator &source, idx_t index, idx_t field);
	void DropUnread(duckdb::LogicalUnnest &unnest);

	RuleContext &context;
	// By table, column and field.
	std::map<std::tuple<idx_t, idx_t, idx_t>, duckdb::ColumnBinding> added;
	// For a column that was added to an UNNEST: the one that was written, whose lengths it has.
	duckdb::column_binding_map_t<idx_t> written;
};

} // namespace lbx
