// Subqueries that read an outer row, before they become joins: by the engine where it is right, else by unnesting.cpp.
#include "../dialect.hpp"
#include "../functions/functions.hpp"
#include "../functions/numeric/open_type.hpp"
#include "Plugins/DuckDBScan/walks.hpp"
#include "tile_counts.hpp"
#include "unnesting.hpp"

#include "duckdb/main/config.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_limit.hpp"
#include "duckdb/planner/planner_extension.hpp"

namespace lbx {

using namespace duckdb;

// 1. LIMIT ALL is the largest number to the engine, which adds the OFFSET to it, and refuses it as a parameter.

static void BoundLimit(BoundLimitNode &limit, BoundLimitNode &offset) {
	static constexpr int64_t ROWS_MAX = int64_t(1) << 62;
	if (limit.Type() == LimitNodeType::CONSTANT_VALUE && limit.GetConstantValue() >= ROWS_MAX) {
		limit = BoundLimitNode();
		if (offset.Type() == LimitNodeType::UNSET) {
			offset = BoundLimitNode::ConstantValue(0);
		}
	} else if (limit.Type() == LimitNodeType::EXPRESSION_VALUE && limit.GetExpression()->return_type == LogicalType::BIGINT) {
		auto &count = limit.GetExpression();
		Bound most = make_uniq<BoundConstantExpression>(Value::BIGINT(ROWS_MAX));
		auto is_more = make_uniq<BoundComparisonExpression>(ExpressionType::COMPARE_GREATERTHAN, count->Copy(), most->Copy());
		count = make_uniq<BoundCaseExpression>(std::move(is_more), std::move(most), std::move(count));
	}
}

// 2. A subquery runs once for outer rows whose values are equal. But '1 month' equals '30 days', and 1.0 equals 1.00: where it does more with such a value
// than to compare it, or calls a volatile function, the number of the outer row becomes one of its values.

static bool ComputesWith(const Expression &expression, ColumnBinding value, bool is_compared = false) {
	auto kind = expression.GetExpressionClass();
	if (kind == ExpressionClass::BOUND_COLUMN_REF) {
		return !is_compared && expression.Cast<BoundColumnRefExpression>().binding == value;
	}
	auto &last = IsCallOf(expression, OPEN_KEY) ? *expression.Cast<BoundFunctionExpression>().children[0] : expression;
	bool compares = kind == ExpressionClass::BOUND_COMPARISON || (&last != &expression && last.GetExpressionClass() == ExpressionClass::BOUND_CAST);
	bool does = false;
	ExpressionIterator::EnumerateChildren(compares ? last : expression, [&](const Expression &child) { does = does || ComputesWith(child, value, compares); });
	return does;
}

static bool HasExpression(LogicalOperator &plan, const std::function<bool(const Expression &)> &is_wanted) {
	return AnyOperator(plan, [&](LogicalOperator &part) {
		bool has = false;
		LogicalOperatorVisitor::EnumerateExpressions(part, [&](Bound *expression) { has = has || is_wanted(**expression); });
		return has;
	});
}

// error() is volatile only so that it is not called early.
static bool VariesByCall(const Expression &expression) {
	bool does = expression.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION && !IsCallOf(expression, "error") &&
	            expression.Cast<BoundFunctionExpression>().function.GetStability() == FunctionStability::VOLATILE;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) { does = does || VariesByCall(child); });
	return does;
}

bool RunsForEachRow(LogicalOperator &subquery, const PlanColumns &outer) {
	auto is_told_apart = [&](const PlanColumn &value) {
		return HasUnlikeEquals(value.type) && HasExpression(subquery, [&](auto &expression) { return ComputesWith(expression, value.binding); });
	};
	return std::any_of(outer.begin(), outer.end(), is_told_apart) || HasExpression(subquery, VariesByCall);
}

// 3. What the engine refuses in such a subquery, or answers wrongly.

static bool IsGrandTotal(LogicalOperator &plan) {
	return plan.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY && HasGrandTotal(plan.Cast<LogicalAggregate>());
}

// It knows that count() of no rows is 0, and takes all else for NULL.
static bool IsOtherCount(const Bound &call) {
	auto &name = call->Cast<BoundAggregateExpression>().function.name;
	return name == "regr_count" || name == "approx_count_distinct";
}

static bool ReadsTotal(LogicalOperator &join, const PlanColumns &outer) {
	return AnyOperator(*join.children[0], [&](LogicalOperator &plan) {
		auto is_its = [&](const PlanColumn &column) { return column.binding.table_index == plan.Cast<LogicalAggregate>().aggregate_index; };
		return IsGrandTotal(plan) && std::any_of(outer.begin(), outer.end(), is_its);
	});
}

static bool IsBeyondEngine(LogicalOperator &plan) {
	switch (plan.type) {
	case LogicalOperatorType::LOGICAL_MATERIALIZED_CTE:
		return true;
	case LogicalOperatorType::LOGICAL_LIMIT:
		return plan.Cast<LogicalLimit>().limit_val.Type() == LimitNodeType::EXPRESSION_VALUE ||
		       plan.Cast<LogicalLimit>().offset_val.Type() == LimitNodeType::EXPRESSION_VALUE;
	case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
		return IsGrandTotal(plan) && (!plan.Cast<LogicalAggregate>().groups.empty() || std::any_of(plan.expressions.begin(), plan.expressions.end(), IsOtherCount));
	case LogicalOperatorType::LOGICAL_COMPARISON_JOIN:
	case LogicalOperatorType::LOGICAL_ANY_JOIN:
		return plan.Cast<LogicalJoin>().join_type == JoinType::OUTER;
	case LogicalOperatorType::LOGICAL_DEPENDENT_JOIN: {
		auto &join = plan.Cast<LogicalDependentJoin>();
		auto outer = OuterColumns(join);
		// Where an outer value is an array it numbers the rows itself.
		bool mixes_rows = join.perform_delim && RunsForEachRow(*join.children[1], outer);
		return mixes_rows || (join.join_type != JoinType::INNER && !join.arbitrary_expressions.empty()) || ReadsTotal(join, outer);
	}
	default:
		return false;
	}
}

// 4. The engine drops the total of no rows wherever it sees no operation that makes something of NULL. That is right only where totals are all of the answer.

static bool ShowsTotalsAlone(LogicalOperator &subquery) {
	if (subquery.type != LogicalOperatorType::LOGICAL_PROJECTION || !IsGrandTotal(*subquery.children[0])) {
		return false;
	}
	auto &aggregate = subquery.children[0]->Cast<LogicalAggregate>();
	auto shows_total = [&](const Bound &item) {
		bool does = false;
		ExpressionIterator::VisitExpression<BoundColumnRefExpression>(*item, [&](auto &column) { does |= column.binding.table_index == aggregate.aggregate_index; });
		return does;
	};
	return std::all_of(subquery.expressions.begin(), subquery.expressions.end(), shows_total) &&
	       !AnyOperator(*aggregate.children[0], IsGrandTotal);
}

static void PrepareSubqueries(PlannerExtensionInput &input, LogicalOperator &plan) {
	if (plan.type == LogicalOperatorType::LOGICAL_LIMIT) {
		BoundLimit(plan.Cast<LogicalLimit>().limit_val, plan.Cast<LogicalLimit>().offset_val);
	} else if (plan.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN) {
		auto &join = plan.Cast<LogicalDependentJoin>();
		join.any_join |= !ShowsTotalsAlone(*join.children[1]);
		if (IsBeyondEngine(join) || AnyOperator(*join.children[1], IsBeyondEngine)) {
			UnnestSubquery(input.binder, join);
		}
	}
	for (auto &child : plan.children) {
		PrepareSubqueries(input, *child);
	}
}

void PlanCorrelatedSubqueries(PlannerExtensionInput &input, BoundStatement &statement) {
	if (auto state = DialectState::Of(input.context); statement.plan && state->Reading().guards_correlations) {
		state->has_guarded |= TestCorrelationsFirst(input.context, *statement.plan);
	}
	if (statement.plan && DialectState::Of(input.context)->IsPostgres(input.context)) {
		InlineSortedItems(statement.plan);
		UseKeys(input.binder, *statement.plan);
		FixTileCounts(input.binder, *statement.plan);
		PrepareSubqueries(input, *statement.plan);
	}
}

} // namespace lbx
