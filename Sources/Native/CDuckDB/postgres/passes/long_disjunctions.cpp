// ORMs look up composite keys by (a = 1 AND b = 2) OR (a = 3 AND b = 4) OR …. From that the optimizer derives a filter
// for each column, as a chain of binary ORs, and then hashes the rest of the chain at each link. Grouping the terms
// into a balanced tree keeps every chain short.
#include "passes.hpp"

#include "duckdb/planner/expression/bound_conjunction_expression.hpp"
#include "duckdb/planner/expression_iterator.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

static constexpr idx_t TERMS_PER_GROUP = 16;

static void GroupTerms(unique_ptr<Expression> &expression) {
	ExpressionIterator::EnumerateChildren(*expression, GroupTerms);
	if (expression->GetExpressionType() != ExpressionType::CONJUNCTION_OR) {
		return;
	}
	auto &terms = expression->Cast<BoundConjunctionExpression>().children;
	auto is_and = [](auto &term) { return term->GetExpressionType() == ExpressionType::CONJUNCTION_AND; };
	if (std::none_of(terms.begin(), terms.end(), is_and)) {
		return;
	}
	while (terms.size() > 2 * TERMS_PER_GROUP) {
		vector<unique_ptr<Expression>> groups(terms.size() / TERMS_PER_GROUP);
		for (auto &group : groups) {
			group = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_OR);
		}
		for (idx_t i = 0; i < terms.size(); i++) {
			auto &group = groups[i * groups.size() / terms.size()]->Cast<BoundConjunctionExpression>();
			group.children.push_back(std::move(terms[i]));
		}
		terms = std::move(groups);
	}
}

void BalanceDisjunctions(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	LogicalOperatorVisitor::EnumerateExpressions(*plan, [](auto *expression) { GroupTerms(*expression); });
	for (auto &child : plan->children) {
		BalanceDisjunctions(input, child);
	}
}

} // namespace lbx
