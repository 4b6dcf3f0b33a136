// What the planner may assume of an aggregate function. Of one that is not listed it assumes nothing.
#pragma once
#include "expressions.hpp"

namespace lbx {

struct AggregateProperties {
	enum Kind { OTHER, COUNT, SUM, AVERAGE } kind = OTHER;
	// But for the rounding of floats.
	bool ignores_order = false;
	bool ignores_duplicates = false;
	// A row whose argument is NULL changes nothing.
	bool skips_nulls = false;
	// Its result for no rows. That of a count is 0.
	bool is_null_if_empty = false;

	bool HasEmptyValue() const { return is_null_if_empty || kind == COUNT; }
};

// Of the function, as DISTINCT and ORDER BY inside the call change them.
AggregateProperties PropertiesOf(const Expression &call);

// It has no GROUP BY, and so exactly one row.
bool IsTotal(const duckdb::LogicalOperator &op);
// Of an aggregate: it has a GROUP BY without grouping sets.
bool HasPlainGroups(const duckdb::LogicalOperator &aggregate);
void SetGroups(duckdb::LogicalAggregate &aggregate, vector<Bound> groups);
// COALESCE(value, otherwise)
Bound OrElse(Bound value, duckdb::Value otherwise);

} // namespace lbx
