// A plan before the engine makes joins of the subqueries that read an outer row.
#include "dialect.hpp"
#include "functions.hpp"
#include "open_type.hpp"

#include "duckdb/common/type_visitor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_dependent_join.hpp"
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
// than to compare it, the number of the outer row becomes one of its values.

static bool HasUnlikeEquals(const LogicalType &type) {
	return type.id() == LogicalTypeId::INTERVAL || IsOpen(type) || type.GetAlias() == "citext";
}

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

static bool ComputesWith(LogicalOperator &plan, ColumnBinding value) {
	bool does = false;
	LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) { does = does || ComputesWith(**expression, value); });
	return does || std::any_of(plan.children.begin(), plan.children.end(), [&](auto &child) { return ComputesWith(*child, value); });
}

// To the subqueries inside that get the value.
static void PassNumber(LogicalOperator &plan, const CorrelatedColumnInfo &value, ColumnBinding number) {
	if (plan.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN) {
		auto &columns = plan.Cast<LogicalDependentJoin>().correlated_columns;
		if (auto found = std::find(columns.begin(), columns.end(), value); found != columns.end()) {
			columns.AddColumnToBack({number, LogicalType::BIGINT, "lbx_outer_row", found->depth});
		}
	}
	for (auto &child : plan.children) {
		PassNumber(*child, value, number);
	}
}

// The engine hands outer values to such a subquery by their places, which another value would shift.
static bool HasSubqueryOverWith(const LogicalOperator &plan, bool has_with = false, bool is_nested = false) {
	has_with = has_with || plan.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE || plan.type == LogicalOperatorType::LOGICAL_RECURSIVE_CTE;
	is_nested = is_nested || (has_with && plan.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN);
	return (is_nested && plan.type == LogicalOperatorType::LOGICAL_CTE_REF) ||
	       std::any_of(plan.children.begin(), plan.children.end(), [&](auto &child) { return HasSubqueryOverWith(*child, has_with, is_nested); });
}

static void TellRowsApart(Binder &binder, LogicalDependentJoin &join) {
	for (idx_t i = 0, count = join.correlated_columns.size(); i < count; i++) {
		auto value = join.correlated_columns[i];
		if (!TypeVisitor::Contains(value.type, HasUnlikeEquals) || !ComputesWith(*join.children[1], value.binding) || HasSubqueryOverWith(*join.children[1])) {
			continue;
		}
		if (auto own = join.children[0]->GetColumnBindings(); std::find(own.begin(), own.end(), value.binding) != own.end()) {
			auto number = NumberRows(binder, join.children[0]);
			join.correlated_columns.AddColumnToBack({number, LogicalType::BIGINT, "lbx_outer_row", value.depth});
			PassNumber(*join.children[1], value, number);
		}
	}
}

static void PrepareSubqueries(PlannerExtensionInput &input, LogicalOperator &plan) {
	if (plan.type == LogicalOperatorType::LOGICAL_LIMIT) {
		BoundLimit(plan.Cast<LogicalLimit>().limit_val, plan.Cast<LogicalLimit>().offset_val);
	} else if (plan.type == LogicalOperatorType::LOGICAL_DEPENDENT_JOIN) {
		TellRowsApart(input.binder, plan.Cast<LogicalDependentJoin>());
	}
	for (auto &child : plan.children) {
		PrepareSubqueries(input, *child);
	}
}

void AddOuterValues(ClientContext &context) {
	PlannerExtension extension;
	extension.post_bind_function = [](PlannerExtensionInput &input, BoundStatement &statement) {
		if (statement.plan && DialectState::Of(input.context)->IsPostgres(input.context)) {
			PrepareSubqueries(input, *statement.plan);
		}
	};
	PlannerExtension::Register(DBConfig::GetConfig(context), std::move(extension));
}

} // namespace lbx
