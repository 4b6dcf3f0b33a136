// Joins of the fact with a dimension that has at most one row for each key:
//
//   SELECT p.category, median(amount) FROM sales s JOIN products p ON s.product = p.id WHERE p.brand = 'A' GROUP BY 1
//
//   SELECT lookup(category, product), median(amount) FROM sales
//   WHERE lookup(exists, product) AND lookup(brand, product) = 'A' GROUP BY 1
//
// The dimension is a dataset without a row policy, under projections and filters; its key is one dense integer column.
// A LEFT JOIN whose columns nobody reads leaves nothing behind.
#pragma once
#include "lookups.hpp"
#include "paths.hpp"

namespace lbx {

struct Dimension {
	// Nothing unless the operator at this place of the path is such a join. `over_fact` gives an expression over the
	// fact's columns, or null if it reads anything else.
	static std::optional<Dimension> Of(ClientContext &context, const Path &path, idx_t place, idx_t fact_rows,
	                                   const std::function<Bound(const Expression &)> &over_fact);

	// Whether it is a column of the join's other input.
	bool Provides(const BoundColumnRefExpression &column) const;
	// Such a column as an expression over the fact. Null where it reads a nested value or rowid, as is a condition.
	Bound Column(ClientContext &context, const BoundColumnRefExpression &column) const;
	// What a row of the fact must pass to have a partner, if it needs one.
	vector<Bound> Conditions(ClientContext &context, const Snapshot &fact) const;

	duckdb::LogicalOperator *join;
	// Of a cross product: the equality in a filter above it.
	Bound *equality = nullptr;
	shared_ptr<Snapshot> rows;

private:
	// A copy over the columns of the dimension's scan, or null.
	Bound OverScan(const Expression &expression) const;
	Bound OverFact(ClientContext &context, Bound over_scan) const;
	bool TakeKeys(ClientContext &context, const Expression &own, Bound fact_key);

	// From the join's other input down to the scan.
	vector<duckdb::LogicalOperator *> chain;
	bool is_inner = true;
	column_t key = 0;
	Bound fact_key;
};

} // namespace lbx
