// The operators above a scan as expressions over its columns. A projection is inlined. So is a join in which each row
// of the scan has at most one partner:
//
//   SELECT g.name, median(amount) FROM sales s JOIN products p ON p.id = s.product LEFT JOIN groups g ON g.id = p.group
//   WHERE p.brand = 'A' AND s.store IN (SELECT id FROM stores WHERE open) GROUP BY 1
//
//   SELECT lookup(g.name, lookup(p.group, product)), median(amount) FROM sales
//   WHERE lookup(p, product) AND lookup(p.brand, product) = 'A' AND lookup(stores, store) AND lookup(open, store)
//   GROUP BY 1
//
// The other input of such a join is a tree of its own, so it may be a view with joins, filters and a row policy. A LEFT
// JOIN whose columns nobody reads leaves nothing behind.
#pragma once
#include "derived.hpp"
#include "Plugins/AccelerationBasics/lookups/join_conditions.hpp"
#include "Plugins/AccelerationBasics/lookups/lookups.hpp"

#include "duckdb/optimizer/optimizer.hpp"
#include "Plugins/AccelerationBasics/lookups/unique_columns.hpp"

namespace lbx {

// What the trees of one statement share.
struct JoinSearch : KeyProver {
	JoinSearch(duckdb::Optimizer &optimizer, FactsState &state, LogicalPlan &root);
	// Before each rewrite.
	void Restart() { std::tie(columns_left, attempts_left) = std::tuple(4000, 256); }

	duckdb::Optimizer &optimizer;
	const PlannerOptions options;
	const ExpressionSettings settings;
	const bool has_policies;
	DimensionTables tables;
	// Views over views can double an expression at each level, and each scan of a view may be its root.
	idx_t columns_left = 0, attempts_left = 0;

	LogicalPlan &root;
	// It is no part of a statement, no stage and no rollup's definition.
	const bool is_whole;
	// Whether derived relations and ordered rows are possible here.
	bool may_derive;
	idx_t derived_count = 0;
	// Operators that have left the plan. They stay, so that no new one gets the address of one that was noted.
	vector<LogicalPlan> removed;
};

class JoinTree {
public:
	// `rows` have the columns of the path's first operator. Inlined columns keep its table index, and are numbered as
	// in `rows`, so nothing is inlined twice. Those of a derived relation get a new one.
	JoinTree(JoinSearch &search, Path path, shared_ptr<Snapshot> rows, bool is_derived = false);
	~JoinTree();

	idx_t Table() const { return table; }
	// Turns as many joins into lookups as it can. Returns whether there are any.
	bool FindLookups();
	bool HasDerived() const;
	// When the lookups take the place of their joins.
	void TakeDerived(DerivedInputs &taken);
	// Where no join is left: all filters, from the scan upwards.
	vector<Bound> AllConditions();

	// A copy without the projections and lookups of the path. Columns of other joins stay.
	Bound Inline(const Expression &expression);
	bool IsOfScan(const Expression &inlined) const;
	// The filters that were pushed into the scan.
	vector<Bound> ScanConditions() const;
	// What a row must pass for the joins that are lookups to keep it.
	vector<Bound> JoinConditions(const duckdb::LogicalOperator &join);

	// A lookup in each table that is joined, also by a dimension. Each execution must find these joins to-one again,
	// even where nothing reads them.
	vector<Bound> TableLookups() const;

	bool IsLookup(const duckdb::LogicalOperator &op) const;
	// Whether a lookup has made this expression of a filter true.
	bool IsSettled(const Expression &condition) const;
	idx_t JoinsLeft() const;
	// The product of the dimensions' rows.
	double DimensionRows() const;

	// Why an expression could not be inlined.
	Obstacle declined;
	// Whether a joined subquery may become a derived relation. The tree of a dimension has none.
	bool may_derive = true;
	// Repeated rows would not change the result, so an inner join need not be to-one. Unless its columns are read.
	bool ignores_duplicates = false;

private:
	struct Condition;
	struct Input;
	class Resolver;

	bool AddJoin(idx_t place);
	bool AddSubquery(idx_t place);
	void AddInnerInput(unique_ptr<duckdb::LogicalOperator> &plan, idx_t place);
	bool Resolve(Input &input);
	bool IsComplete(idx_t place);
	Bound InlineColumn(const BoundColumnRefExpression &column);
	Bound ColumnOfInput(Input &input, const BoundColumnRefExpression &column);

	JoinSearch &search;
	const Path path;
	const shared_ptr<Snapshot> rows;
	// Of a derived relation: its columns in the plan.
	const vector<duckdb::ColumnBinding> derived_columns;
	const idx_t table;
	// The other inputs of the joins that are lookups.
	vector<unique_ptr<Input>> inputs;
	// What holds for every row of the result: the filters, and the conditions of inner joins.
	vector<Condition> common;
};

} // namespace lbx
