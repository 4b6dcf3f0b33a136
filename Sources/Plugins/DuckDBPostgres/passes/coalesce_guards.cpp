// The optimizer computes an expression that occurs twice in an operator once, for all rows. It leaves the branches of
// CASE alone, but not the later arguments of COALESCE. Where one that can fail would be taken out, it goes into a CASE:
//
//   coalesce(a, 10 / n), coalesce(b, 10 / n)
//   CASE WHEN true THEN coalesce(a, 10 / n) END, CASE WHEN true THEN coalesce(b, 10 / n) END
#include "../functions/binding.hpp"
#include "passes.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/parser/expression_map.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The optimizer would drop a CASE whose condition it can compute.
struct UnfoldedTrue final : BoundConstantExpression {
	UnfoldedTrue() : BoundConstantExpression(Value::BOOLEAN(true)) {}
	bool IsFoldable() const override { return false; }
	Bound Copy() const override { return make_uniq<UnfoldedTrue>(); }
};

bool HasFallibleFallback(const Expression &expression) {
	if (expression.GetExpressionType() != ExpressionType::OPERATOR_COALESCE) {
		return false;
	}
	auto &values = expression.Cast<BoundOperatorExpression>().children;
	return std::any_of(values.begin() + 1, values.end(), [](const Bound &value) { return value->CanThrow(); });
}

class CoalesceGuards {
public:
	explicit CoalesceGuards(ClientContext &context) : context(context) {}

	void Guard(LogicalOperator &plan) {
		LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) { Find(*expression); });
		if (places.empty()) {
			return;
		}
		LogicalOperatorVisitor::EnumerateExpressions(plan, [&](Bound *expression) { Count(**expression); });
		auto is_safe = [&](Bound *place) {
			auto &values = (*place)->Cast<BoundOperatorExpression>().children;
			return std::none_of(values.begin() + 1, values.end(), [&](Bound &value) { return Repeats(*value); });
		};
		places.erase(std::remove_if(places.begin(), places.end(), is_safe), places.end());
		for (auto place : places) {
			auto alias = (*place)->GetAlias();
			auto null = make_uniq<BoundConstantExpression>(Value((*place)->return_type));
			*place = make_uniq<BoundCaseExpression>(make_uniq<UnfoldedTrue>(), std::move(*place), std::move(null));
			(*place)->SetAlias(alias);
		}
	}

private:
	void Find(Bound &expression) {
		// An earlier run has guarded it.
		if (expression->GetExpressionClass() == ExpressionClass::BOUND_CASE &&
		    dynamic_cast<UnfoldedTrue *>(expression->Cast<BoundCaseExpression>().case_checks[0].when_expr.get())) {
			return;
		}
		if (HasFallibleFallback(*expression)) {
			places.push_back(&expression);
		}
		ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Find(child); });
	}

	// What occurs twice as a whole is taken out as a whole.
	void Count(Expression &expression) {
		if (++counts[expression] == 1) {
			ExpressionIterator::EnumerateChildren(expression, [&](Expression &child) { Count(child); });
		}
	}

	bool Repeats(Expression &expression) {
		// A constant that does not fail is folded.
		Value constant;
		if (!expression.CanThrow() ||
		    (expression.IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, expression, constant))) {
			return false;
		}
		bool repeats = counts[expression] > 1;
		ExpressionIterator::EnumerateChildren(expression,
		                                      [&](Expression &child) { repeats = repeats || Repeats(child); });
		return repeats;
	}

	ClientContext &context;
	vector<Bound *> places;
	expression_map_t<idx_t> counts;
};

} // namespace

void GuardCoalesce(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	for (auto &child : plan->children) {
		GuardCoalesce(input, child);
	}
	if (plan->type == LogicalOperatorType::LOGICAL_PROJECTION ||
	    plan->type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		CoalesceGuards(input.context).Guard(*plan);
	}
}

} // namespace lbx
