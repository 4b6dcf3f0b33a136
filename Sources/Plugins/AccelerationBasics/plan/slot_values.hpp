// A slot stands for a value that each run of a generic plan has for itself (AccelerationPlanner/slots). It cannot be
// folded, so no rule concludes anything from it.
#pragma once
#include "expressions.hpp"

namespace lbx {

// Null for any other expression. DuckDB would not cast a bare parameter, but change its type, so while a plan is made
// a slot is the only operand of a COALESCE.
inline const duckdb::BoundParameterExpression *SlotOf(const Expression &expression) {
	if (expression.GetExpressionType() == duckdb::ExpressionType::OPERATOR_COALESCE) {
		auto &operands = expression.Cast<duckdb::BoundOperatorExpression>().children;
		return operands.size() == 1 ? SlotOf(*operands[0]) : nullptr;
	}
	bool is_parameter = expression.GetExpressionClass() == duckdb::ExpressionClass::BOUND_PARAMETER;
	return is_parameter ? &expression.Cast<duckdb::BoundParameterExpression>() : nullptr;
}

// Puts the running statement's values in the place of slots.
inline void FillSlots(Bound &expression) {
	if (auto slot = SlotOf(*expression)) {
		auto &value = slot->parameter_data->GetValue();
		expression = duckdb::make_uniq<duckdb::BoundConstantExpression>(
			value.IsNull() ? duckdb::Value(expression->return_type) : value);
	} else {
		duckdb::ExpressionIterator::EnumerateChildren(*expression, FillSlots);
	}
}

} // namespace lbx
