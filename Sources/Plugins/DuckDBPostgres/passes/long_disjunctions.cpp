// ORMs look up composite keys by long ORs. From such a condition the optimizer derives one for each column, as a chain
// of binary ORs, and then hashes the rest of the chain at each link. Here they are derived in linear time, and one term
// is disguised so that the optimizer finds nothing that all terms share:
//
//   (t = 7 AND a = 1) OR (t = 7 AND a = 2) OR …
//   t = 7 AND a IN (1, 2, …) AND (CASE WHEN t = 7 AND a = 1 THEN true ELSE false END OR (t = 7 AND a = 2) OR …)
#include "passes.hpp"
#include "../functions/binding.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

static constexpr idx_t LONG_DISJUNCTION_TERMS = 64;

static bool IsAndTerm(const Bound &term) {
	return term->GetExpressionType() == ExpressionType::CONJUNCTION_AND;
}

template <class F>
static const Expression *FindConjunct(const Bound &term, const F &matches) {
	if (!IsAndTerm(term)) {
		return matches(*term) ? term.get() : nullptr;
	}
	for (auto &part : term->Cast<BoundConjunctionExpression>().children) {
		if (auto found = FindConjunct(part, matches)) {
			return found;
		}
	}
	return nullptr;
}

// The column of `column = constant`.
static const Expression *KeyColumnOf(const Expression &condition) {
	if (condition.GetExpressionType() != ExpressionType::COMPARE_EQUAL) {
		return nullptr;
	}
	auto &equal = condition.Cast<BoundComparisonExpression>();
	bool is_column = equal.left->GetExpressionClass() == ExpressionClass::BOUND_COLUMN_REF;
	bool is_plain = !equal.left->return_type.IsNested() && equal.left->return_type == equal.right->return_type;
	return is_column && is_plain && equal.right->IsFoldable() ? equal.left.get() : nullptr;
}

// What all terms say that is like one conjunct of one of them; null for nothing.
static Bound SharedCondition(const Expression &conjunct, const vector<Bound> &terms) {
	auto is_same = [&](const Expression &other) { return other.Equals(conjunct); };
	if (std::all_of(terms.begin(), terms.end(), [&](auto &term) { return FindConjunct(term, is_same); })) {
		return conjunct.IsVolatile() ? nullptr : conjunct.Copy();
	}
	auto column = KeyColumnOf(conjunct);
	if (!column) {
		return nullptr;
	}
	auto list = make_uniq<BoundOperatorExpression>(ExpressionType::COMPARE_IN, LogicalType::BOOLEAN);
	list->children.push_back(column->Copy());
	auto is_key = [&](const Expression &other) { return KeyColumnOf(other) && KeyColumnOf(other)->Equals(*column); };
	for (auto &term : terms) {
		auto key = FindConjunct(term, is_key);
		if (!key) {
			return nullptr;
		}
		list->children.push_back(key->Cast<BoundComparisonExpression>().right->Copy());
	}
	return std::move(list);
}

// In a condition NULL is as good as false.
static void FactorCondition(Bound &condition) {
	if (condition->GetExpressionClass() != ExpressionClass::BOUND_CONJUNCTION) {
		return;
	}
	auto &terms = condition->Cast<BoundConjunctionExpression>().children;
	std::for_each(terms.begin(), terms.end(), FactorCondition);
	auto first = std::find_if(terms.begin(), terms.end(), IsAndTerm);
	if (IsAndTerm(condition) || terms.size() < LONG_DISJUNCTION_TERMS || first == terms.end()) {
		return;
	}
	auto all = make_uniq<BoundConjunctionExpression>(ExpressionType::CONJUNCTION_AND);
	for (auto &conjunct : (*first)->Cast<BoundConjunctionExpression>().children) {
		if (auto shared = SharedCondition(*conjunct, terms)) {
			all->children.push_back(std::move(shared));
		}
	}
	auto truth = [](bool value) { return make_uniq<BoundConstantExpression>(Value::BOOLEAN(value)); };
	*first = make_uniq<BoundCaseExpression>(std::move(*first), truth(true), truth(false));
	if (!all->children.empty()) {
		all->children.push_back(std::move(condition));
		condition = std::move(all);
	}
}

void FactorDisjunctions(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (plan->type == LogicalOperatorType::LOGICAL_FILTER || plan->type == LogicalOperatorType::LOGICAL_ANY_JOIN) {
		LogicalOperatorVisitor::EnumerateExpressions(*plan, [](Bound *condition) { FactorCondition(*condition); });
	}
	for (auto &child : plan->children) {
		FactorDisjunctions(input, child);
	}
}

} // namespace lbx
