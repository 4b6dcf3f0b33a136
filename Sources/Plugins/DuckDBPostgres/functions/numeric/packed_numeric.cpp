#include "packed_numeric.hpp"

#include "duckdb/execution/expression_executor_state.hpp"

namespace lbx {

using namespace duckdb;

template <bool MAY_LEAVE_PACKED>
static unique_ptr<FunctionLocalState> MakeNumericState(ExpressionState &, const BoundFunctionExpression &,
                                                       FunctionData *) {
	auto state = make_uniq<NumericState>();
	state->may_leave_packed = MAY_LEAVE_PACKED;
	return std::move(state);
}

ScalarFunction Packing(ScalarFunction function) {
	function.SetInitStateCallback(MakeNumericState<false>);
	return function;
}

void LeavePacked(ScalarFunction &function) {
	if (function.GetInitStateCallback() == MakeNumericState<false>) {
		function.SetInitStateCallback(MakeNumericState<true>);
	}
}

BoundCastInfo Packing(cast_function_t cast, unique_ptr<BoundCastData> data) {
	return BoundCastInfo(cast, std::move(data), [](CastLocalStateParameters &) {
		return unique_ptr<FunctionLocalState>(make_uniq<NumericState>());
	});
}

static NumericState *NumericStateOf(ExpressionState &node) {
	auto kind = node.expr.GetExpressionClass();
	// The cast of an array has the state of its elements' cast.
	if ((kind != ExpressionClass::BOUND_FUNCTION && kind != ExpressionClass::BOUND_CAST) ||
	    node.expr.return_type.IsNested()) {
		return nullptr;
	}
	return dynamic_cast<NumericState *>(ExecuteFunctionState::GetFunctionState(node).get());
}

// Whether its result is one of its arguments, unread.
static bool ForwardsNumeric(const Expression &expression) {
	return IsOpen(expression.return_type) &&
	       (expression.GetExpressionClass() == ExpressionClass::BOUND_CASE ||
	        expression.GetExpressionType() == ExpressionType::OPERATOR_COALESCE || IsCallOf(expression, "lbx_numeric"));
}

static void DecideForms(ExpressionState &node, bool may_pack) {
	auto own = NumericStateOf(node);
	if (own) {
		own->is_decided = true;
		own->packs = may_pack || own->may_leave_packed;
	}
	for (auto &child : node.child_states) {
		DecideForms(*child, own || (may_pack && ForwardsNumeric(node.expr)));
	}
}

// The first function that runs decides for its whole expression. A cast cannot see the tree, and writes text until
// then.
NumericWriter::NumericWriter(ExpressionState &state, Vector &result) : result(result) {
	auto own = NumericStateOf(state);
	if (own && !own->is_decided && state.root.root_state) {
		DecideForms(*state.root.root_state, false);
	}
	packs = own && own->packs;
}

NumericWriter::NumericWriter(CastParameters &parameters, Vector &result) : result(result) {
	auto own = dynamic_cast<NumericState *>(parameters.local_state.get());
	packs = own && own->packs;
}

string_t NumericWriter::WriteLong(const SmallNumeric &number) const {
	// Readers negate values, which the least one would not survive.
	if (number.digits == std::numeric_limits<Wide>::min()) {
		return Keep(result, number);
	}
	char bytes[PACKED_LONG_BYTES] = {char(PACKED_TAG + number.scale)};
	memcpy(bytes + 1, &number.digits, sizeof(Wide));
	return StringVector::AddStringOrBlob(result, bytes, sizeof(bytes));
}

} // namespace lbx
