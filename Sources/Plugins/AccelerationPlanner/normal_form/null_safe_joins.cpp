// Some tools compare all keys so that NULLs match. That is a plain equality where one side has no NULL:
//
//   SELECT … FROM lines l JOIN orders o ON o.id IS NOT DISTINCT FROM l.order_id
//   SELECT … FROM lines l JOIN orders o ON o.id = l.order_id
#include "Plugins/AccelerationBasics/lookups/dimension.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Op = LogicalOperatorType;

// By a dataset's statistics or a table's key, if the column reaches the top of the plan unchanged, and is never filled
// in.
bool HasNoNull(ClientContext &context, LogicalOperator &plan, const Expression &value) {
	auto column = ColumnOf(WithoutIntegerWidening(value));
	if (!column || column->depth > 0) {
		return false;
	}
	if (plan.type == Op::LOGICAL_GET) {
		auto origin = OriginOf(plan, *column);
		auto rows = origin.scan ? ReadableRows(context, plan) : nullptr;
		auto statistics = rows && origin.column < rows->ColumnCount() ? rows->ColumnStatistics(origin.column) : nullptr;
		return statistics ? !statistics->CanHaveNull()
		                  : origin.scan && AssumeKey(context, *origin.scan, {origin.column});
	}
	if (plan.type == Op::LOGICAL_PROJECTION) {
		return plan.Cast<LogicalProjection>().table_index == column->binding.table_index &&
		       HasNoNull(context, *plan.children[0], *plan.expressions[column->binding.column_index]);
	}
	for (idx_t side = 0; side < plan.children.size(); side++) {
		if ((plan.type == Op::LOGICAL_FILTER || KeepsRowsOf(plan, side)) &&
		    HasNoNull(context, *plan.children[side], *column)) {
			return true;
		}
	}
	return false;
}

} // namespace

void SimplifyNullSafeJoins(RuleContext &context) {
	EachOperator(*context.root, [&](LogicalOperator &op) {
		// Nested values have NULLs inside, at which the two comparisons differ.
		auto is_equality = [&](ExpressionType comparison, const Expression &left, const Expression &right) {
			auto has_no_null = [&](LogicalPlan &input) {
				return HasNoNull(context.context, *input, left) || HasNoNull(context.context, *input, right);
			};
			return comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM && !left.return_type.IsNested() &&
			       std::any_of(op.children.begin(), op.children.end(), has_no_null);
		};
		// The mark of a join tells false from NULL.
		if (op.type == Op::LOGICAL_COMPARISON_JOIN && JoinTypeOf(op) != JoinType::MARK) {
			for (auto &condition : op.Cast<LogicalComparisonJoin>().conditions) {
				if (is_equality(condition.comparison, *condition.left, *condition.right)) {
					condition.comparison = ExpressionType::COMPARE_EQUAL;
					context.Applied();
				}
			}
		}
		for (idx_t i = 0; op.type == Op::LOGICAL_FILTER && i < op.expressions.size(); i++) {
			if (op.expressions[i]->GetExpressionClass() != ExpressionClass::BOUND_COMPARISON) {
				continue;
			}
			auto &condition = op.expressions[i]->Cast<BoundComparisonExpression>();
			// A filter by a constant is planned apart from its statement (ADR 0052), and joins nothing.
			if (!condition.left->IsScalar() && !condition.right->IsScalar() &&
			    is_equality(condition.GetExpressionType(), *condition.left, *condition.right)) {
				condition.SetExpressionTypeUnsafe(ExpressionType::COMPARE_EQUAL);
				context.Applied();
			}
		}
	});
}

} // namespace lbx
