// The optimiser drops a subquery's join with the distinct outer values where that join seems to add nothing. It is mistaken where those values are the left
// side of IN or EXISTS, and where one of them is compared twice and another not at all. Behind a projection it does not know them.
#include "../dialect.hpp"
#include "unnesting.hpp"

#include "duckdb/main/config.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/optimizer/optimizer_extension.hpp"
#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/operator/list.hpp"

namespace lbx {

using namespace duckdb;

static bool ComparesEachValue(LogicalOperator &filter, const LogicalDelimGet &domain) {
	std::set<idx_t> compared;
	bool has_equality = false;
	for (auto &condition : filter.expressions) {
		auto pair = condition->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON ? &condition->Cast<BoundComparisonExpression>() : nullptr;
		if (pair && pair->left->GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF && pair->right->GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF) {
			auto left = pair->left->Cast<BoundColumnRefExpression>().binding, right = pair->right->Cast<BoundColumnRefExpression>().binding;
			if ((left.table_index == domain.table_index) != (right.table_index == domain.table_index)) {
				has_equality |= pair->GetExpressionType() == ExpressionType::COMPARE_EQUAL;
				compared.insert((left.table_index == domain.table_index ? left : right).column_index);
			}
		}
	}
	// With inequalities alone it gets NULL wrong.
	return has_equality && compared.size() == domain.chunk_types.size();
}

// `above` are the operators from the root down to the domain's parent.
static bool IsSafe(const LogicalDelimGet &domain, const vector<LogicalOperator *> &above) {
	auto &parent = *above.back();
	if (parent.type == LogicalOperatorType::LOGICAL_PROJECTION || parent.type == LogicalOperatorType::LOGICAL_UNNEST) {
		return true;
	}
	if (parent.type == LogicalOperatorType::LOGICAL_COMPARISON_JOIN) {
		return parent.Cast<LogicalJoin>().join_type != JoinType::MARK;
	}
	auto filter = above.size() > 1 && above.end()[-2]->type == LogicalOperatorType::LOGICAL_FILTER ? above.end()[-2] : nullptr;
	return parent.type == LogicalOperatorType::LOGICAL_CROSS_PRODUCT && (domain.chunk_types.size() == 1 || (filter && ComparesEachValue(*filter, domain)));
}

static void KeepDomains(Binder &binder, unique_ptr<LogicalOperator> &plan, vector<LogicalOperator *> &above) {
	auto domain = plan->type == LogicalOperatorType::LOGICAL_DELIM_GET ? &plan->Cast<LogicalDelimGet>() : nullptr;
	if (domain && !IsSafe(*domain, above)) {
		auto projection = make_uniq<LogicalProjection>(std::exchange(domain->table_index, binder.GenerateTableIndex()), vector<Bound>());
		for (auto &type : domain->chunk_types) {
			projection->expressions.push_back(PlanColumn{{domain->table_index, projection->expressions.size()}, type}.Read());
		}
		projection->AddChild(std::move(plan));
		plan = std::move(projection);
		return;
	}
	above.push_back(plan.get());
	for (auto &child : plan->children) {
		KeepDomains(binder, child, above);
	}
	above.pop_back();
}

void KeepSubqueryDomains(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (vector<LogicalOperator *> above; DialectState::Of(input.context)->IsPostgres(input.context)) {
		KeepDomains(input.optimizer.binder, plan, above);
	}
}

} // namespace lbx
