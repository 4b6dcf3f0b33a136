// Which columns and joins the result of a plan depends on. Finding that out changes nothing.
#pragma once
#include "knowledge.hpp"

namespace lbx {

class Liveness {
public:
	Liveness(PlanKnowledge &plans, duckdb::LogicalOperator &root);

	// Whether something outside the operator reads this column of it.
	bool IsRead(const duckdb::LogicalOperator &op, const duckdb::ColumnBinding &column) const;
	// For a column that a rule has added since.
	void NoteRead(const duckdb::ColumnBinding &column) { marked_at[column] = 0; }
	// The only input that counts, of a join that gives each row once, a window or a WITH item, if nobody reads the
	// rest. Otherwise null.
	LogicalPlan *NeededInput(duckdb::LogicalOperator &op) const;

	// The columns of projections and the calls of aggregates that nobody reads.
	vector<Bound *> unread;

private:
	void Mark(const duckdb::ColumnBinding &column) { marked_at.try_emplace(column, visited_at.size()); }
	void Mark(const Expression &expression);
	void MarkAll(duckdb::LogicalOperator &op);
	void MarkLike(duckdb::LogicalOperator &input, idx_t table);
	void MarkOutputs(vector<Bound> &expressions, idx_t table);
	bool KeepsRows(duckdb::LogicalOperator &join);
	bool AddsOnlyUnread(duckdb::LogicalOperator &op);
	void Visit(duckdb::LogicalOperator &op);
	void VisitItem(duckdb::LogicalOperator &item);

	PlanKnowledge &plans;
	// How many operators had been visited by then.
	duckdb::column_binding_map_t<idx_t> marked_at;
	std::unordered_map<const duckdb::LogicalOperator *, idx_t> visited_at;
	std::unordered_map<const duckdb::LogicalOperator *, idx_t> needed_inputs;
	// By WITH item.
	std::map<idx_t, vector<idx_t>> readers;
};

// row_bounds.cpp
// How many of an operator's expressions are needed, and are not cheap.
idx_t CountCostly(const Liveness &liveness, duckdb::LogicalOperator &op);
// An estimate, in rows that the needed operators read.
double WorkOf(PlanKnowledge &plans, const Liveness &liveness, duckdb::LogicalOperator &plan);

} // namespace lbx
