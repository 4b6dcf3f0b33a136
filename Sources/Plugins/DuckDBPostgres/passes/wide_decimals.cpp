// A product of decimals that may exceed 18 digits is computed in 128 bits (arithmetic.cpp). DuckDB widens and
// multiplies those by calls into its portable hugeint_t; here the processor does it. The plan keeps its shape.
#include "../functions/numeric/small_numeric.hpp"
#include "passes.hpp"

#include "duckdb/planner/expression/list.hpp"
#include "duckdb/planner/logical_operator_visitor.hpp"

namespace lbx {

using namespace duckdb;

namespace {

bool IsWideDecimal(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL && type.InternalType() == PhysicalType::INT128;
}

template <class T>
bool CastToWide(Vector &source, Vector &result, idx_t count, CastParameters &) {
	UnaryExecutor::Execute<T, hugeint_t>(source, result, count, [](T value) { return FromWide(value); });
	return true;
}

// Null unless the digits stay as they are, and always fit.
cast_function_t WideningCast(const LogicalType &from, const LogicalType &to) {
	uint8_t width = 0, scale = 0;
	if (!IsWideDecimal(to) || !from.IsNumeric() || from.HasAlias() || !from.GetDecimalProperties(width, scale) ||
	    scale != ScaleOf(to) || width > DecimalType::GetWidth(to)) {
		return nullptr;
	}
	switch (from.InternalType()) {
	case PhysicalType::INT16:
		return CastToWide<int16_t>;
	case PhysicalType::INT32:
		return CastToWide<int32_t>;
	case PhysicalType::INT64:
		return CastToWide<int64_t>;
	default:
		return nullptr;
	}
}

// False if a product has more than 38 digits.
bool TryMultiplyWide(DataChunk &input, Vector &result) {
	auto limit = UnsignedWide(PowerOfTen(NUMERIC_DIGITS));
	bool fits = true;
	auto multiply = [&](hugeint_t left, hugeint_t right) {
		Wide product = 0;
		fits &= TryMultiply(ToWide(left), ToWide(right), product) && Magnitude(product) < limit;
		return FromWide(product);
	};
	BinaryExecutor::Execute<hugeint_t, hugeint_t, hugeint_t>(input.data[0], input.data[1], result, input.size(),
	                                                         multiply);
	return fits;
}

struct WideDecimals final : LogicalOperatorVisitor {
	Bound VisitReplace(BoundCastExpression &cast, Bound *) override {
		if (auto widen = WideningCast(cast.child->return_type, cast.return_type)) {
			cast.bound_cast = BoundCastInfo(widen);
		}
		return nullptr;
	}

	Bound VisitReplace(BoundFunctionExpression &call, Bound *) override {
		auto is_wide = [](const Bound &factor) { return factor->return_type.InternalType() == PhysicalType::INT128; };
		if (call.function.name == "*" && IsWideDecimal(call.return_type) && call.children.size() == 2 &&
		    is_wide(call.children[0]) && is_wide(call.children[1])) {
			auto general = call.function.GetFunctionCallback();
			call.function.SetFunctionCallback([general](DataChunk &input, ExpressionState &state, Vector &result) {
				// DuckDB's own error has the statement planned again with longer numbers.
				if (!TryMultiplyWide(input, result)) {
					general(input, state, result);
				}
			});
		}
		return nullptr;
	}
};

} // namespace

void UseNativeWideDecimals(OptimizerExtensionInput &, unique_ptr<LogicalOperator> &plan) {
	WideDecimals().VisitOperator(*plan);
}

} // namespace lbx
