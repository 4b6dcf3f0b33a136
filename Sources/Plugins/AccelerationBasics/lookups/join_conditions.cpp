#include "join_conditions.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Kind = ExpressionType;

// Whether the test is `… IS NULL` of the value, or of what the value is a cast of.
bool TestsNullOf(const Expression &test, const Expression &value) {
	if (test.GetExpressionType() != Kind::OPERATOR_IS_NULL) {
		return false;
	}
	// Types with an alias include JSON, whose null becomes NULL in a cast.
	bool is_cast = value.GetExpressionClass() == ExpressionClass::BOUND_CAST &&
	               !value.Cast<BoundCastExpression>().try_cast &&
	               !value.Cast<BoundCastExpression>().child->return_type.HasAlias();
	return test.Cast<BoundOperatorExpression>().children[0]->Equals(value) ||
	       (is_cast && TestsNullOf(test, *value.Cast<BoundCastExpression>().child));
}

// Whether the other side of an OR only adds the NULLs that `allows_null` stands for.
bool AddsNulls(const Expression &alternative, const JoinComparison &comparison) {
	if (!comparison.IsEquality()) {
		return TestsNullOf(alternative, *comparison.dimension);
	}
	if (alternative.GetExpressionType() != Kind::CONJUNCTION_AND) {
		return false;
	}
	auto &tests = alternative.Cast<BoundConjunctionExpression>().children;
	auto tests_both = [&](idx_t first) {
		return TestsNullOf(*tests[first], *comparison.fact) && TestsNullOf(*tests[1 - first], *comparison.dimension);
	};
	return tests.size() == 2 && (tests_both(0) || tests_both(1));
}

} // namespace

bool JoinComparison::IsLowerBound() const {
	return kind == Kind::COMPARE_GREATERTHAN || kind == Kind::COMPARE_GREATERTHANOREQUALTO;
}

ValidityBound JoinComparison::AsBound(Bound value) const {
	return {std::move(value), kind == Kind::COMPARE_GREATERTHANOREQUALTO || kind == Kind::COMPARE_LESSTHANOREQUALTO,
	        allows_null};
}

std::optional<JoinComparison> ComparisonOf(const Expression &condition, const SideTest &is_of_fact,
                                           const SideTest &is_of_dimension) {
	auto kind = condition.GetExpressionType();
	if (kind == Kind::CONJUNCTION_OR) {
		auto &parts = condition.Cast<BoundConjunctionExpression>().children;
		for (idx_t i = 0; parts.size() == 2 && i < 2; i++) {
			if (auto found = ComparisonOf(*parts[i], is_of_fact, is_of_dimension);
			    found && AddsNulls(*parts[1 - i], *found)) {
				found->allows_null = true;
				return found;
			}
		}
	}
	if (condition.GetExpressionClass() != ExpressionClass::BOUND_COMPARISON || kind == Kind::COMPARE_NOTEQUAL ||
	    kind == Kind::COMPARE_DISTINCT_FROM) {
		return {};
	}
	auto &sides = condition.Cast<BoundComparisonExpression>();
	bool is_null_safe = kind == Kind::COMPARE_NOT_DISTINCT_FROM;
	JoinComparison found{is_null_safe ? Kind::COMPARE_EQUAL : kind, sides.left.get(), sides.right.get(), is_null_safe};
	if (!is_of_fact(*found.fact)) {
		std::swap(found.fact, found.dimension);
		found.kind = FlipComparisonExpression(found.kind);
	}
	auto &type = found.fact->return_type;
	bool is_comparable = type == found.dimension->return_type && EqualsByBytes(type) &&
	                     EqualsByBytes(found.dimension->return_type) &&
	                     (found.IsEquality() || KindOf(type) == LBX_VALUE_INTEGER);
	return is_comparable && is_of_fact(*found.fact) && is_of_dimension(*found.dimension) ? std::optional(found)
	                                                                                     : std::nullopt;
}

} // namespace lbx
