// A correlated aggregate or LIMIT 1 that is tied to the outer row by equalities, on its way to a join with its rows for
// all outer values. subqueries.cpp shows the SQL.
#pragma once
#include "rules.hpp"

namespace lbx {

// The equalities between the outer row and a subquery's own, among the conditions of one filter.
class Correlation {
public:
	explicit Correlation(duckdb::LogicalOperator &outer_rows) : outer(OutputTables(outer_rows)) {}

	// False if a condition reads the outer row in another way. `inner` are the subquery's own tables.
	bool Find(duckdb::LogicalOperator &filter, const TableSet &inner);
	// The filter's input with its other conditions. The filter is left without an input.
	LogicalPlan WithoutEqualities(duckdb::LogicalOperator &filter) const;
	// `keys` are the columns of `right` with the equalities' inner sides.
	LogicalPlan Join(duckdb::JoinType type, LogicalPlan left, LogicalPlan right,
	                 const vector<duckdb::ColumnBinding> &keys) const;

	struct Equality {
		const Expression *condition, *outer, *inner;
	};
	vector<Equality> equalities;
	const TableSet outer;
};

class SubqueryJoin {
public:
	// `plan` is a dependent join.
	SubqueryJoin(RuleContext &context, LogicalPlan &plan);

	// Whether it is an aggregate or a LIMIT 1 that reads the outer row in its WHERE clause alone. If not, `obstacle`
	// may say why.
	bool HasShape();
	// Next. Whether only equalities read the outer row, and leave at most one row for it.
	bool FindEqualities();
	duckdb::LogicalOperator &Filter() const { return **filter; }
	bool HasGroups() const { return aggregate && !aggregate->groups.empty(); }

	// Next. Makes the subquery give its rows for all outer values, and returns the place of those. Its columns count
	// as read. Ungroup or Join must follow.
	LogicalPlan &Group();
	void Ungroup();
	// Other rows with the same columns may have taken that place.
	void Join();

	Correlation correlation;
	TableSet inner;
	Obstacle obstacle;

private:
	bool IsAggregate(duckdb::LogicalOperator &list);
	bool IsFirstRow(LogicalPlan &limit);
	void GroupAggregate();
	void GroupFirstRows();
	void JoinAggregate(const vector<duckdb::ColumnBinding> &keys);

	RuleContext &context;
	LogicalPlan &plan;
	duckdb::LogicalDependentJoin &join;
	// The subquery's select list, and its aggregate if it has one.
	duckdb::LogicalProjection *list = nullptr;
	duckdb::LogicalAggregate *aggregate = nullptr;
	// The places of its WHERE clause; of the aggregate or its HAVING, or of the LIMIT.
	LogicalPlan *filter = nullptr, *rows = nullptr;

	// What Group has taken out of the plan, and how many groups or columns there were before it.
	LogicalPlan written_filter, written_limit;
	idx_t written_count = 0;
	// Among the columns of the rows.
	vector<idx_t> key_positions, count_positions;
};

} // namespace lbx
