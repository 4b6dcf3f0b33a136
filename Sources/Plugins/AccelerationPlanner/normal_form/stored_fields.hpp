// Brings a field of a nested value from a dataset's scan to the operator that wants it. The scan reads one more
// subcolumn (DuckDBScan/subcolumns.hpp), and each operator on the way does with that what it did with the whole:
//
//   unnest(goods)  =>  unnest((goods).name)        lbx_element(goods, 1)  =>  lbx_element((goods).name, 1)
//
// Nothing that the statement computes moves down, so a row policy still comes first.
#pragma once
#include "list_calls.hpp"

namespace lbx {

// The fields of the nested expressions that only pick values from datasets' columns.
class Fields {
public:
	explicit Fields(ClientContext &context) : context(context) {}
	virtual ~Fields() = default;

	// Whether a nested expression is such.
	bool IsStored(Expression &value) const;
	// Of such an expression: one of FieldsOf(its type).
	Bound Field(Expression &value, idx_t field);
	// Of such a list: one of the same lengths that has no fields.
	Bound FirstLeaf(Expression &list);

	// As EngineCall. The instance that runs a worker's stages has no path functions in its catalog.
	Bound Call(const string &name, vector<Bound> arguments) const;

	ClientContext &context;

private:
	virtual bool IsStoredColumn(const BoundColumnRefExpression &column) const = 0;
	virtual duckdb::ColumnBinding FieldOfColumn(duckdb::ColumnBinding column, idx_t field) = 0;
};

// For expressions whose columns are numbered as in a snapshot.
class SnapshotFields final : public Fields {
public:
	SnapshotFields(ClientContext &context, const Snapshot &rows, idx_t table)
		: Fields(context), rows(rows), table(table) {}

private:
	bool IsStoredColumn(const BoundColumnRefExpression &column) const override;
	duckdb::ColumnBinding FieldOfColumn(duckdb::ColumnBinding column, idx_t field) override;

	const Snapshot &rows;
	const idx_t table;
};

// The columns that were added to a plan.
class StoredFields {
public:
	explicit StoredFields(RuleContext &context) : context(context) {}

	// Last. DuckDB drops the other columns that are no longer read, but not these.
	void DropUnreadUnnests();

private:
	friend class ReaderFields;

	duckdb::ColumnBinding AddField(duckdb::LogicalOperator &source, idx_t index, idx_t field);
	void DropUnread(duckdb::LogicalUnnest &unnest);

	RuleContext &context;
	// By table, column and field.
	std::map<std::tuple<idx_t, idx_t, idx_t>, duckdb::ColumnBinding> added;
	// For a column that was added to an UNNEST: the one that was written, whose lengths it has.
	duckdb::column_binding_map_t<idx_t> written;
	duckdb::column_binding_map_t<bool> is_stored;
};

// For the expressions of one operator.
class ReaderFields final : public Fields {
public:
	ReaderFields(StoredFields &plan, duckdb::LogicalOperator &reader)
		: Fields(plan.context.context), plan(plan), reader(reader) {}

private:
	bool IsStoredColumn(const BoundColumnRefExpression &column) const override;
	duckdb::ColumnBinding FieldOfColumn(duckdb::ColumnBinding column, idx_t field) override;
	bool IsStoredIn(duckdb::LogicalOperator &source, const BoundColumnRefExpression &column) const;

	StoredFields &plan;
	duckdb::LogicalOperator &reader;
};

} // namespace lbx
