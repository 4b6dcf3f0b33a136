// What a condition between the fact and a dimension says about how partners are found.
#pragma once
#include "dimension.hpp"

namespace lbx {

// `fact` compared with `dimension`, the fact on the left.
struct JoinComparison {
	duckdb::ExpressionType kind;
	const Expression *fact, *dimension;
	// Of an equality: NULL matches NULL. Of a bound: it also holds where the dimension's side is NULL.
	bool allows_null = false;

	bool IsEquality() const { return kind == duckdb::ExpressionType::COMPARE_EQUAL; }
	bool IsLowerBound() const;
	ValidityBound AsBound(Bound value) const;
};

using SideTest = std::function<bool(const Expression &)>;

// Nothing for any other condition, and for types whose equality or order is not that of their bytes. It understands
//
//   a = b       a IS NOT DISTINCT FROM b       a = b OR (a IS NULL AND b IS NULL)       a < b       a < b OR b IS NULL
std::optional<JoinComparison> ComparisonOf(const Expression &condition, const SideTest &is_of_fact,
                                           const SideTest &is_of_dimension);

} // namespace lbx
