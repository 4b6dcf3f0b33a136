// An outer join is a hash join only if its condition consists of comparisons between its sides; otherwise DuckDB tries
// all pairs of rows. A bound that may be missing is one comparison of sort keys, in which NULL lies beyond all values:
//
//   a LEFT JOIN b ON a.id = b.id AND (a.t < b.until OR b.until IS NULL)
//   a LEFT JOIN b ON a.id = b.id AND key(a.t NULLS LAST, false) < key(b.until NULLS LAST, b.until IS NULL)
//
// The second part of the keys makes two NULLs match, which <= does by itself.
#include "../functions/binding.hpp"
#include "passes.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_any_join.hpp"
#include "duckdb/planner/operator/logical_comparison_join.hpp"
#include "duckdb/planner/operator/logical_filter.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// Whether `bound` is NULL exactly where `tested` is.
bool IsNullWith(const Expression &bound, const Expression &tested) {
	if (bound.Equals(tested)) {
		return true;
	}
	if (bound.GetExpressionClass() != ExpressionClass::BOUND_CAST) {
		return false;
	}
	auto &cast = bound.Cast<BoundCastExpression>();
	return !cast.try_cast && cast.child->return_type.InternalType() != PhysicalType::VARCHAR &&
	       IsNullWith(*cast.child, tested);
}

Bound BoundSortKey(ClientContext &context, const Expression &value, Bound tie, const char *order) {
	return EngineCall(context, "create_sort_key",
	                  Arguments(value.Copy(), BoundText(order), std::move(tie), BoundText("ASC NULLS LAST")));
}

// The comparison that means `range OR test`; null if these are not of that form.
Bound OpenRange(ClientContext &context, const Expression &range, const Expression &test) {
	auto type = range.GetExpressionType();
	if (test.GetExpressionType() != ExpressionType::OPERATOR_IS_NULL || type < ExpressionType::COMPARE_LESSTHAN ||
	    type > ExpressionType::COMPARE_GREATERTHANOREQUALTO) {
		return nullptr;
	}
	auto &tested = *test.Cast<BoundOperatorExpression>().children[0];
	auto *value = range.Cast<BoundComparisonExpression>().left.get();
	auto *bound = range.Cast<BoundComparisonExpression>().right.get();
	if (!IsNullWith(*bound, tested)) {
		std::swap(value, bound);
		type = FlipComparisonExpression(type);
	}
	auto &held = bound->return_type;
	bool is_ordered =
		held.IsNumeric() || held.id() == LogicalTypeId::VARCHAR ||
		(held.IsTemporal() && held.id() != LogicalTypeId::INTERVAL && held.id() != LogicalTypeId::TIME_TZ);
	if (!is_ordered || !IsNullWith(*bound, tested)) {
		return nullptr;
	}
	// A lower bound is an upper one in descending order.
	bool is_upper = type == ExpressionType::COMPARE_LESSTHAN || type == ExpressionType::COMPARE_LESSTHANOREQUALTO;
	auto order = is_upper ? "ASC NULLS LAST" : "DESC NULLS LAST";
	auto value_key = BoundSortKey(context, *value, make_uniq<BoundConstantExpression>(Value::BOOLEAN(false)), order);
	return make_uniq<BoundComparisonExpression>(is_upper ? type : FlipComparisonExpression(type), std::move(value_key),
	                                            BoundSortKey(context, *bound, test.Copy(), order));
}

// Whether it divides or reads a text, which programs guard by an earlier condition. A hash join computes each side for
// all its rows.
bool NeedsGuard(const Expression &value) {
	if (!value.CanThrow() || value.IsFoldable()) {
		return false;
	}
	bool is_call = value.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION;
	bool converts = is_call || value.GetExpressionClass() == ExpressionClass::BOUND_CAST;
	bool divides = is_call && value.Cast<BoundFunctionExpression>().function.name.find_first_of("/%") != string::npos;
	bool needs = false;
	ExpressionIterator::EnumerateChildren(value, [&](const Expression &child) {
		bool is_text = child.return_type.id() == LogicalTypeId::VARCHAR && !child.IsFoldable();
		needs = needs || divides || (converts && is_text) || NeedsGuard(child);
	});
	return needs;
}

// The condition as comparisons between the sides, one of them an equality; empty if it cannot be written so.
vector<JoinCondition> HashConditions(ClientContext &context, LogicalAnyJoin &join) {
	vector<Bound> parts;
	parts.push_back(join.condition->Copy());
	LogicalFilter::SplitPredicates(parts);
	unordered_set<idx_t> left, right;
	LogicalJoin::GetTableReferences(*join.children[0], left);
	LogicalJoin::GetTableReferences(*join.children[1], right);
	vector<JoinCondition> conditions;
	bool has_key = false, has_range = false;
	for (auto &part : parts) {
		if (&part != &parts[0] && NeedsGuard(*part)) {
			return {};
		}
		if (part->GetExpressionType() == ExpressionType::CONJUNCTION_OR) {
			auto &terms = part->Cast<BoundConjunctionExpression>().children;
			idx_t test = terms[1]->GetExpressionType() == ExpressionType::OPERATOR_IS_NULL;
			part = terms.size() == 2 ? OpenRange(context, *terms[1 - test], *terms[test]) : nullptr;
			has_range = true;
		}
		if (!part || part->GetExpressionClass() != ExpressionClass::BOUND_COMPARISON) {
			return {};
		}
		auto &comparison = part->Cast<BoundComparisonExpression>();
		JoinCondition condition;
		condition.comparison = part->GetExpressionType();
		condition.left = std::move(comparison.left);
		condition.right = std::move(comparison.right);
		if (JoinSide::GetJoinSide(*condition.left, left, right) == JoinSide::RIGHT) {
			std::swap(condition.left, condition.right);
			condition.comparison = FlipComparisonExpression(condition.comparison);
		}
		if (JoinSide::GetJoinSide(*condition.left, left, right) != JoinSide::LEFT ||
		    JoinSide::GetJoinSide(*condition.right, left, right) != JoinSide::RIGHT) {
			return {};
		}
		has_key |= condition.comparison == ExpressionType::COMPARE_EQUAL;
		conditions.push_back(std::move(condition));
	}
	return has_key && has_range ? std::move(conditions) : vector<JoinCondition>();
}

} // namespace

void JoinOpenRanges(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	for (auto &child : plan->children) {
		JoinOpenRanges(input, child);
	}
	if (plan->type != LogicalOperatorType::LOGICAL_ANY_JOIN) {
		return;
	}
	auto &join = plan->Cast<LogicalAnyJoin>();
	if ((!IsLeftOuterJoin(join.join_type) && !IsRightOuterJoin(join.join_type)) || join.condition->IsVolatile() ||
	    join.condition->HasSubquery()) {
		return;
	}
	if (auto conditions = HashConditions(input.context, join); !conditions.empty()) {
		auto hashed = make_uniq<LogicalComparisonJoin>(join.join_type);
		hashed->conditions = std::move(conditions);
		hashed->children = std::move(join.children);
		plan = std::move(hashed);
	}
}

} // namespace lbx
