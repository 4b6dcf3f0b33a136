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
#include "../aggregates/paths.hpp"
#include "join_conditions.hpp"
#include "lookups.hpp"

#include "duckdb/optimizer/optimizer.hpp"

namespace lbx {

// Whether some relation of the statement has a row policy, which looks like any other filter by now.
bool HasPolicies(ClientContext &context, FactsState &state);

// What the trees of one statement share.
struct JoinSearch {
	JoinSearch(duckdb::Optimizer &optimizer, FactsState &state);
	// Before each rewrite.
	void Restart() { std::tie(columns_left, attempts_left) = std::tuple(4000, 256); }

	duckdb::Optimizer &optimizer;
	ClientContext &context;
	const ExpressionSettings settings;
	const bool has_policies;
	DimensionTables tables;
	// Views over views can double an expression at each level, and each scan of a view may be its root.
	idx_t columns_left = 0, attempts_left = 0;
};

class JoinTree {
public:
	// `rows` have the columns of the path's first operator. Inlined columns keep its table index, and are numbered as
	// in `rows`, so nothing is inlined twice.
	JoinTree(JoinSearch &search, Path path, shared_ptr<Snapshot> rows);
	~JoinTree();

	// Turns as many joins into lookups as it can. Returns whether there are any.
	bool FindLookups();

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
	string declined;

private:
	struct Condition;
	struct Input;
	class Resolver;

	bool AddJoin(idx_t place);
	bool AddSubquery(idx_t place);
	void AddInnerInput(unique_ptr<duckdb::LogicalOperator> &plan, idx_t place);
	bool Resolve(Input &input);
	bool IsComplete(idx_t place);
	// Of the tree of a dimension: all filters, from the scan upwards.
	vector<Bound> AllConditions();
	Bound InlineColumn(const BoundColumnRefExpression &column);
	Bound ColumnOfInput(Input &input, const BoundColumnRefExpression &column);

	JoinSearch &search;
	const Path path;
	const shared_ptr<Snapshot> rows;
	const idx_t table;
	// The other inputs of the joins that are lookups.
	vector<unique_ptr<Input>> inputs;
	// What holds for every row of the result: the filters, and the conditions of inner joins.
	vector<Condition> common;
};

} // namespace lbx
