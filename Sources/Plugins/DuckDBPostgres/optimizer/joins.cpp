// The guards of rules that remove joins.
#include "../dialect.hpp"
#include "guards.hpp"

#include "duckdb/planner/expression_iterator.hpp"

namespace lbx::optimizer {

namespace {

// The distinct outer values of a correlated subquery, perhaps filtered; or null.
LogicalDelimGet *DomainOf(LogicalOperator &op) {
	auto &below = op.type == Op::LOGICAL_FILTER ? *op.children[0] : op;
	return below.type == Op::LOGICAL_DELIM_GET ? &below.Cast<LogicalDelimGet>() : nullptr;
}

// Each outer value equals one column of the other side, which can therefore stand for it.
bool IsRedundant(LogicalComparisonJoin &join, idx_t domain_side) {
	std::set<idx_t> compared;
	for (auto &condition : join.conditions) {
		auto value = BindingOf(domain_side == 0 ? *condition.left : *condition.right);
		bool is_equality = condition.comparison == ExpressionType::COMPARE_EQUAL ||
		                   condition.comparison == ExpressionType::COMPARE_NOT_DISTINCT_FROM;
		if (!is_equality || !value || !compared.insert(value->column_index).second) {
			return false;
		}
	}
	// A semi join shows each value once, but the other side may repeat it.
	return !join.predicate && (join.join_type == JoinType::INNER || domain_side == 1);
}

// The rule takes repeated rows to be invisible anywhere below a DISTINCT.
bool CountsRowsBelowDistinct(LogicalOperator &op) {
	return op.type == Op::LOGICAL_DISTINCT &&
	       (Contains(op, {Op::LOGICAL_LIMIT, Op::LOGICAL_WINDOW, Op::LOGICAL_SAMPLE}) ||
	        AnyOperator(op, HasVolatileExpression));
}

LogicalComparisonJoin *AntiJoinOf(LogicalOperator &op) {
	auto join = op.type == Op::LOGICAL_COMPARISON_JOIN ? &op.Cast<LogicalComparisonJoin>() : nullptr;
	return join && (join->join_type == JoinType::ANTI || join->join_type == JoinType::RIGHT_ANTI) ? join : nullptr;
}

bool HasGuardedExpression(LogicalOperator &op) {
	bool has = false;
	LogicalOperatorVisitor::EnumerateExpressions(op, [&](auto expression) { has |= NeedsGuard(**expression); });
	return has;
}

// Without its domain a subquery is computed for all values, also for those that no outer row has. `may_fail` says that
// an operator between this one and its subquery's top is likely to fail on such rows.
void FindNeededDomains(LogicalOperator &op, bool may_fail, bool is_in_subquery, vector<LogicalJoin *> &needed) {
	if (op.type == Op::LOGICAL_COMPARISON_JOIN) {
		auto &join = op.Cast<LogicalComparisonJoin>();
		idx_t side = DomainOf(*op.children[0]) ? 0 : 1;
		if (DomainOf(*op.children[side]) &&
		    (may_fail || HasGuardedExpression(*op.children[side]) || !IsRedundant(join, side))) {
			needed.push_back(&join);
		}
	}
	may_fail = may_fail || (is_in_subquery && HasGuardedExpression(op));
	for (idx_t i = 0; i < op.children.size(); i++) {
		FindNeededDomains(*op.children[i], may_fail, is_in_subquery || (op.type == Op::LOGICAL_DELIM_JOIN && i == 1),
		                  needed);
	}
}

} // namespace

bool NeedsGuard(const Expression &value) {
	if (!value.CanThrow() || value.IsFoldable()) {
		return false;
	}
	bool is_call = value.GetExpressionClass() == ExpressionClass::BOUND_FUNCTION;
	// A test such as LIKE is itself a guard, and fails only on its pattern.
	bool converts = (is_call && value.return_type != LogicalType::BOOLEAN) ||
	                value.GetExpressionClass() == ExpressionClass::BOUND_CAST;
	bool divides = is_call && value.Cast<BoundFunctionExpression>().function.name.find_first_of("/%") != string::npos;
	bool needs = false;
	ExpressionIterator::EnumerateChildren(value, [&](const Expression &child) {
		bool is_text = child.return_type.id() == LogicalTypeId::VARCHAR && !child.IsFoldable();
		needs = needs || divides || (converts && is_text) || NeedsGuard(child);
	});
	return needs;
}

// The rule leaves LEFT joins alone, so a join that must stay passes for one meanwhile.
void GuardDeliminator(Optimization &run, RuleBody *rule) {
	vector<LogicalJoin *> needed;
	FindNeededDomains(*run.plan, DialectState::Of(run.optimizer.context)->Reading().guards_correlations, false, needed);
	vector<std::pair<LogicalJoin *, JoinType>> kept;
	for (auto join : needed) {
		kept.emplace_back(join, std::exchange(join->join_type, JoinType::LEFT));
	}
	rule(run);
	for (auto [join, type] : kept) {
		join->join_type = type;
	}
}

void GuardJoinElimination(Optimization &run, RuleBody *rule) {
	if (!AnyOperator(*run.plan, MultipliesRows) && !AnyOperator(*run.plan, CountsRowsBelowDistinct)) {
		rule(run);
	}
}

// The rule drops conditions that always hold, and goes wrong at the last. It cannot judge NULL IS NOT DISTINCT FROM
// NULL, so that is added meanwhile, and stays if no other is left.
void GuardAntiJoinStatistics(Optimization &run, RuleBody *rule) {
	std::set<const Expression *> added;
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		if (auto join = AntiJoinOf(op)) {
			auto &condition = join->conditions.emplace_back();
			condition.comparison = ExpressionType::COMPARE_NOT_DISTINCT_FROM;
			condition.left = make_uniq<BoundConstantExpression>(Value(LogicalType::BOOLEAN));
			condition.right = condition.left->Copy();
			added.insert(condition.left.get());
		}
	});
	rule(run);
	EachOperator(*run.plan, [&](LogicalOperator &op) {
		auto join = AntiJoinOf(op);
		if (join && join->conditions.size() > 1 && added.count(join->conditions.back().left.get())) {
			join->conditions.pop_back();
		}
	});
}

} // namespace lbx::optimizer
