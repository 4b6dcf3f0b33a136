// What nobody reads is not computed. A join that gives each row once, and whose columns are unread, goes:
//
//   SELECT count(*) FROM jobs j LEFT JOIN LATERAL (SELECT … WHERE r.machine = j.machine ORDER BY … LIMIT 1) r ON true
//   SELECT count(*) FROM jobs j
//
// An unread column keeps its place and becomes NULL, so that no other column is renumbered.
#include "rules.hpp"

#include "duckdb/function/aggregate/distributive_functions.hpp"
#include "duckdb/function/function_binder.hpp"

namespace lbx {
using namespace duckdb;

// An aggregate must stay one, so it becomes a count. Its readers are unread as well, and go with it.
static void ClearColumn(Binder &binder, Bound &expression) {
	if (expression->GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
		expression = FunctionBinder(binder).BindAggregateFunction(CountStarFun::GetFunction(), {});
	} else {
		expression = make_uniq<BoundConstantExpression>(Value(expression->return_type));
	}
}

static void DropUnreadBelow(RuleContext &context, const Liveness &liveness, LogicalPlan &plan) {
	while (auto input = liveness.NeededInput(*plan)) {
		if (plan->type != LogicalOperatorType::LOGICAL_MATERIALIZED_CTE) {
			context.Applied();
		}
		plan = LogicalPlan(std::move(*input));
		context.Changed();
	}
	for (auto &child : plan->children) {
		DropUnreadBelow(context, liveness, child);
	}
}

void DropUnread(RuleContext &context) {
	context.FindLiveness();
	for (auto expression : context.liveness->unread) {
		if (!ConstantOf(**expression)) {
			ClearColumn(context.binder, *expression);
			context.Changed();
		}
	}
	DropUnreadBelow(context, *context.liveness, context.root);
}

} // namespace lbx
