// a RIGHT JOIN b => b LEFT JOIN a. DuckDB's rules and ours expect that. Its binder does it only while DuckDB runs its
// own rules, which optimizer/rules.cpp has taken over.
#include "passes.hpp"

#include "duckdb/planner/operator/logical_comparison_join.hpp"

namespace lbx {
using namespace duckdb;

static void TurnRightJoins(LogicalOperator &op) {
	bool compares = op.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN;
	if ((compares || op.type == LogicalOperatorType::LOGICAL_ANY_JOIN) &&
	    op.Cast<LogicalJoin>().join_type == JoinType::RIGHT) {
		op.Cast<LogicalJoin>().join_type = JoinType::LEFT;
		std::swap(op.children[0], op.children[1]);
		for (idx_t i = 0; compares && i < op.Cast<LogicalComparisonJoin>().conditions.size(); i++) {
			auto &condition = op.Cast<LogicalComparisonJoin>().conditions[i];
			std::swap(condition.left, condition.right);
			condition.comparison = FlipComparisonExpression(condition.comparison);
		}
	}
	for (auto &child : op.children) {
		TurnRightJoins(*child);
	}
}

void ReplaceRightJoins(PlannerExtensionInput &, BoundStatement &statement) {
	if (statement.plan) {
		TurnRightJoins(*statement.plan);
	}
}

} // namespace lbx
