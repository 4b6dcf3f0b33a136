// A call with a side effect is made although nobody reads its result. A filter that is always true reads it:
//
//   SELECT 1 FROM (SELECT send(id) AS s FROM t)
//   SELECT 1 FROM (SELECT s FROM (SELECT send(id) AS s FROM t) WHERE lbx_let(s))
//
// The optimizer moves no LIMIT below such a filter, so that is done here first.
#include "effects.hpp"

namespace lbx {

using namespace duckdb;

// Not so STABLE routines, and routine 0, which reads the session's user and settings.
bool MayWrite(const BoundFunctionExpression &call) {
	if (call.function.name != "lbx_called") {
		return IsOfSession(call.function) && call.function.name != "lbx_called_stable";
	}
	bool is_question = false;
	ExpressionIterator::VisitExpression<BoundConstantExpression>(
		*call.children[1], [&](auto &routine) { is_question = routine.value.ToString() == "0"; });
	return !is_question;
}

bool HasEffect(const Bound &expression) {
	bool is_found = expression->GetExpressionClass() == ExpressionClass::BOUND_FUNCTION &&
	                MayWrite(expression->Cast<BoundFunctionExpression>());
	ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { is_found = is_found || HasEffect(child); });
	return is_found;
}

bool HasEffects(const LogicalOperator &plan) {
	return std::any_of(plan.expressions.begin(), plan.expressions.end(), HasEffect);
}

static bool ContainsEffects(const OwnedPlan &plan) {
	return HasEffects(*plan) || std::any_of(plan->children.begin(), plan->children.end(), ContainsEffects);
}

static idx_t CountCTEReaders(const LogicalOperator &plan, idx_t cte) {
	idx_t count = plan.type == LogicalOperatorType::LOGICAL_CTE_REF && plan.Cast<LogicalCTERef>().cte_index == cte;
	for (auto &child : plan.children) {
		count += CountCTEReaders(*child, cte);
	}
	return count;
}

// `ctes` has the queries of WITH that have effects and one reader, whose LIMIT is theirs too.
static void SinkLimits(OwnedPlan &plan, std::map<idx_t, OwnedPlan *> &ctes) {
	if (plan->type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE && ContainsEffects(plan->children[0])) {
		auto number = plan->Cast<LogicalCTE>().table_index;
		if (CountCTEReaders(*plan, number) == 1) {
			ctes[number] = &plan->children[0];
		}
	}
	OwnedPlan *target = nullptr;
	if (IsFixedLimit(*plan)) {
		auto source = &plan->children[0];
		for (; (*source)->type == LogicalOperatorType::LOGICAL_PROJECTION; source = &(*source)->children[0]) {
			target = HasEffects(**source) ? &(*source)->children[0] : target;
		}
		if ((*source)->type == LogicalOperatorType::LOGICAL_CTE_REF) {
			auto cte = ctes.find((*source)->Cast<LogicalCTERef>().cte_index);
			target = cte == ctes.end() ? target : cte->second;
		}
	}
	if (target) {
		auto limit = std::move(plan);
		plan = std::move(limit->children[0]);
		limit->children.clear();
		PutAbove(*target, std::move(limit));
	}
	// Readers come before the query of WITH that they read.
	for (auto i = plan->children.size(); i-- > 0;) {
		SinkLimits(plan->children[i], ctes);
	}
}

void SinkLimits(OwnedPlan &plan) {
	std::map<idx_t, OwnedPlan *> ctes;
	SinkLimits(plan, ctes);
}

static void ReadResults(OwnedPlan &plan, Binder &binder) {
	OwnedPlan outer;
	idx_t table;
	switch (plan->type) {
	case LogicalOperatorType::LOGICAL_PROJECTION:
		outer = Renumber(plan->Cast<LogicalProjection>(), binder);
		table = plan->Cast<LogicalProjection>().table_index;
		break;
	case LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY:
		table = plan->Cast<LogicalAggregate>().aggregate_index;
		break;
	case LogicalOperatorType::LOGICAL_WINDOW:
		table = plan->Cast<LogicalWindow>().window_index;
		break;
	default:
		return;
	}
	vector<Bound> results;
	for (idx_t i = 0; i < plan->expressions.size(); i++) {
		if (auto &value = plan->expressions[i]; HasEffect(value)) {
			results.push_back(make_uniq<BoundColumnRefExpression>(value->return_type, ColumnBinding(table, i)));
		}
	}
	auto always = make_uniq<BoundConstantExpression>(Value::BOOLEAN(true));
	PutAbove(plan, make_uniq<LogicalFilter>(Let(std::move(results), std::move(always))));
	if (outer) {
		PutAbove(plan, std::move(outer));
	}
}

// The root's own columns are the result, and so are read.
void KeepCalls(LogicalOperator &plan, Binder &binder) {
	for (auto &child : plan.children) {
		KeepCalls(*child, binder);
		if (HasEffects(*child) && plan.type != LogicalOperatorType::LOGICAL_EXPLAIN) {
			ReadResults(child, binder);
		}
	}
	// A query of WITH runs once, and for all its rows, whatever its readers filter by.
	if (plan.type == LogicalOperatorType::LOGICAL_MATERIALIZED_CTE && ContainsEffects(plan.children[0])) {
		auto &cte = plan.Cast<LogicalMaterializedCTE>();
		PutAbove(cte.children[0], FilterBarrier());
		cte.materialize = CTEMaterialize::CTE_MATERIALIZE_ALWAYS;
	}
}

} // namespace lbx
