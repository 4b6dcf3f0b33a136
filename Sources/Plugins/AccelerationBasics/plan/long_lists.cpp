#include "long_lists.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"
#include "numbering.hpp"

namespace lbx {
using namespace duckdb;

namespace {

constexpr idx_t COMPARED_CONSTANTS_MAX = 16;

bool IsLongList(const Expression &expression) {
	auto kind = expression.GetExpressionType();
	if (kind != ExpressionType::COMPARE_IN && kind != ExpressionType::COMPARE_NOT_IN) {
		return false;
	}
	auto &operands = expression.Cast<BoundOperatorExpression>().children;
	auto &type = operands[0]->return_type;
	auto is_listed = [&](const Bound &operand) {
		auto constant = ConstantOf(*operand);
		return constant && !constant->IsNull() && constant->type() == type;
	};
	return operands.size() > COMPARED_CONSTANTS_MAX + 1 && EqualsByBytes(type) &&
	       std::all_of(operands.begin() + 1, operands.end(), is_listed);
}

} // namespace

Bound WithHashedLists(Bound expression) {
	ExpressionIterator::EnumerateChildren(*expression, [](Bound &child) { child = WithHashedLists(std::move(child)); });
	if (!IsLongList(*expression)) {
		return expression;
	}
	auto &operands = expression->Cast<BoundOperatorExpression>().children;
	vector<Value> values;
	for (idx_t i = 1; i < operands.size(); i++) {
		values.push_back(*ConstantOf(*operands[i]));
	}
	auto test = HashedTest(std::move(operands[0]), std::move(values));
	if (expression->GetExpressionType() == ExpressionType::COMPARE_IN) {
		return test;
	}
	auto negation = make_uniq<BoundOperatorExpression>(ExpressionType::OPERATOR_NOT, LogicalType::BOOLEAN);
	negation->children.push_back(std::move(test));
	return std::move(negation);
}

} // namespace lbx
