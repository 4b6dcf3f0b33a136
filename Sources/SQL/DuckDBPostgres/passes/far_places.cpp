// The engine answers row_number() <= n with heaps of n rows, and fails where n is a million or more. Such a condition is hidden from that rule.
#include "../functions/binding.hpp"
#include "../functions/functions.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/column_binding_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/operator/logical_cteref.hpp"
#include "duckdb/planner/operator/logical_materialized_cte.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct FarPlaces {
	static constexpr int64_t HEAP_ROWS_MAX = 1000000;
	ClientContext &context;
	column_binding_set_t places;
	// The columns of the queries in WITH.
	unordered_map<idx_t, vector<ColumnBinding>> named;

	void Visit(LogicalOperator &plan) {
		for (auto &child : plan.children) {
			Visit(*child);
			if (plan.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE && child == plan.children[0] && !places.empty()) {
				named[plan.Cast<LogicalMaterializedCTE>().table_index] = child->GetColumnBindings();
			}
		}
		if (plan.type == LogicalOperatorType::LOGICAL_CTE_REF) {
			auto &columns = named[plan.Cast<LogicalCTERef>().cte_index];
			for (idx_t i = 0; i < columns.size(); i++) {
				if (places.count(columns[i])) {
					places.emplace(plan.GetTableIndex()[0], i);
				}
			}
		}
		bool gives_columns = plan.type == LogicalOperatorType::LOGICAL_WINDOW || plan.type == LogicalOperatorType::LOGICAL_PROJECTION;
		for (idx_t i = 0; i < plan.expressions.size(); i++) {
			if (gives_columns && IsPlace(*plan.expressions[i])) {
				places.emplace(plan.GetTableIndex()[0], i);
			} else if (plan.type == LogicalOperatorType::LOGICAL_FILTER && !places.empty()) {
				Hide(plan.expressions[i]);
			}
		}
	}

	bool IsPlace(const Expression &value) const {
		switch (value.GetExpressionClass()) {
		case ExpressionClass::BOUND_CAST:
			return IsPlace(*value.Cast<BoundCastExpression>().child);
		case ExpressionClass::BOUND_COLUMN_REF:
			return places.count(value.Cast<BoundColumnRefExpression>().binding);
		default:
			return value.GetExpressionType() == ExpressionType::WINDOW_ROW_NUMBER;
		}
	}

	bool IsFar(const Expression &bound) const {
		Value count;
		return bound.IsFoldable() && bound.return_type.IsNumeric() && ExpressionExecutor::TryEvaluateScalar(context, bound, count) && !count.IsNull() &&
		       count.GetValue<double>() >= HEAP_ROWS_MAX;
	}

	void Hide(Bound &condition) const {
		if (condition->GetExpressionType() == ExpressionType::CONJUNCTION_AND) {
			return ExpressionIterator::EnumerateChildren(*condition, [&](Bound &part) { Hide(part); });
		}
		auto compared = condition->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON ? &condition->Cast<BoundComparisonExpression>() : nullptr;
		if (compared && ((IsPlace(*compared->left) && IsFar(*compared->right)) || (IsPlace(*compared->right) && IsFar(*compared->left)))) {
			auto truth = [](bool value) { return make_uniq<BoundConstantExpression>(Value::BOOLEAN(value)); };
			condition = make_uniq<BoundCaseExpression>(std::move(condition), truth(true), truth(false));
		}
	}
};

} // namespace

void LimitTopNHeaps(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	FarPlaces{input.context, {}, {}}.Visit(*plan);
}

} // namespace lbx
