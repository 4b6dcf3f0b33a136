// Makes the relations and columns of an id plan. Asking for an equal one again gives the same, so whatever a statement
// repeats is computed once.
#pragma once
#include "Plugins/AccelerationRuntime/id_plans/id_plan.hpp"

namespace lbx::ids {

// Ends the translation of the nearest operator that DuckDB can compute beforehand.
struct Declined {
	Obstacle obstacle;
};

// By the bindings of the statement's plan.
using BoundColumns = duckdb::column_binding_map_t<const Column *>;

class Builder {
public:
	explicit Builder(ClientContext &context);

	const Relation *AddLeaf(const Digest &digest, double rows);
	const Relation *Filter(const Column *condition);
	const Relation *Join(Relation::Kind kind, const Relation *left, const Relation *right,
	                     vector<Comparison> comparisons);
	const Relation *Group(const Relation *input, Columns keys);
	// Without `groups` all rows are one partition.
	const Relation *Sorted(const Relation *input, const Column *groups, vector<SortKey> orders);
	const Relation *Reversed(const Relation *sorted);
	const Relation *Append(const Relation *first, const Relation *second);

	const Column *Stored(const Relation *leaf, column_t index, const string &name, const LogicalType &type,
	                     double distinct);
	// For each row of the relation, the row of that input.
	const Column *RowsOf(const Relation *relation, idx_t input = 0);
	// For each row of its input.
	const Column *GroupNumbers(const Relation *group);
	const Column *RowNumbers(const Relation *relation);
	const Column *Taken(const Column *source, const Column *rows);
	const Column *Present(const Column *column, bool is_negated = false);
	const Column *Choice(const Column *condition, const Column *first, const Column *second);
	// For the other kinds. `options` has what the column's kind, type, index, relations and arguments do not say.
	const Column *Add(Column column, DigestWriter options = {});

	// expressions.cpp
	const Column *Compute(const Relation *relation, const Expression &expression, const BoundColumns &columns);
	const Column *Constant(const Relation *relation, duckdb::Value value);

	// It stands in the plan for a column that nobody may read.
	const Column *Unreadable(const Relation *relation, const LogicalType &type, const Obstacle &obstacle);
	// Throws if the column is computed from one of those.
	const Column *Readable(const Column *column) const;

	ClientContext &context;
	const shared_ptr<IdPlan> plan;

private:
	const Relation *Add(Relation relation);
	// These take expressions over the plan's columns.
	const Column *ComputeWhole(const Relation *relation, Bound expression);
	const Column *ComputeSpecially(const Relation *relation, Bound &expression);
	const Column *ComputeChoice(const Relation *relation, const Expression &expression);
	const Column *AddComputed(const Relation *relation, Bound expression, unique_ptr<TimeFunction> time);
	void CutOperands(const Relation *relation, Bound &expression, bool is_guarded);
	Columns ArgumentsOf(const Expression &expression) const;

	const bool is_utc;
	std::map<Digest, const Relation *> relations;
	std::map<Digest, const Column *> columns;
	std::map<const Column *, Obstacle> obstacles;
};

// The type of the columns that have numbers of rows.
inline LogicalType RowNumberType() {
	return LogicalType::POINTER;
}

// expressions.cpp
void FoldConstants(ClientContext &context, Bound &expression);
// Whether an operator must give it its dimension before it runs.
bool HasPlannerCall(const Expression &expression);

} // namespace lbx::ids
