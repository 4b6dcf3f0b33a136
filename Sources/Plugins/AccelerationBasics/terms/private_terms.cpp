#include "private_terms.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/open_type.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"

namespace lbx {
using namespace duckdb;

// A narrower type would be a threshold of the user's choice.
static bool HoldsAllValues(const LogicalType &to, const LogicalType &from) {
	if (TicksPerDay(from) && TicksPerDay(to)) {
		return to.id() != LogicalTypeId::TIMESTAMP_NS;
	}
	if (!from.IsNumeric() || to.id() == LogicalTypeId::DOUBLE || IsOpen(to)) {
		return from.IsNumeric();
	}
	if (from.IsIntegral() && to.IsIntegral()) {
		return to.IsSigned() && GetTypeIdSize(from.InternalType()) < GetTypeIdSize(to.InternalType());
	}
	uint8_t width, scale;
	return to.id() == LogicalTypeId::DECIMAL && from.GetDecimalProperties(width, scale) &&
	       DecimalType::GetScale(to) >= scale && DecimalType::GetWidth(to) - DecimalType::GetScale(to) >= width - scale;
}

// The operand of a conversion or a grain, whose other operands are constants. Null for any other expression.
static const Expression *ConvertedValue(const Expression &expression) {
	static const std::set<string> markers{"lbx_fallible", "lbx_numeric", "lbx_open_scale"};
	static const std::set<string> grains{"date_trunc", "timezone", "lbx_local_time", "lbx_instant"};
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		auto &value = *expression.Cast<BoundCastExpression>().child;
		return HoldsAllValues(expression.return_type, value.return_type) ? &value : nullptr;
	}
	vector<const Expression *> values;
	bool has_only_names = true;
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		if (!ConstantOf(child)) {
			values.push_back(&child);
		}
		has_only_names &= !ConstantOf(child) || child.return_type.id() == LogicalTypeId::VARCHAR;
	});
	auto &name = FunctionName(expression);
	bool converts =
		values.size() == 1 && (markers.count(name) || IsSummandPart(expression) ||
	                           (grains.count(name) && has_only_names && TicksPerDay(values[0]->return_type)));
	return converts ? values[0] : nullptr;
}

bool IsPrivate(const Expression &expression, const vector<Bound> &defined) {
	auto is_same = [&](const Bound &own) { return own->Equals(expression); };
	if (ColumnOf(expression) || std::any_of(defined.begin(), defined.end(), is_same)) {
		return false;
	}
	if (expression.GetExpressionClass() == ExpressionClass::BOUND_AGGREGATE) {
		auto &call = expression.Cast<BoundAggregateExpression>();
		auto is_private = [&](const Bound &own) { return !ConstantOf(*own) && IsPrivate(*own, defined); };
		return call.filter || call.order_bys || std::any_of(call.children.begin(), call.children.end(), is_private) ||
		       (!call.children.empty() && ConstantOf(*call.children[0]));
	}
	if (auto value = ConvertedValue(expression)) {
		return IsPrivate(*value, defined);
	}
	// count(*) counts the constant true.
	return !ConstantOf(expression) || expression.return_type != LogicalType::BOOLEAN;
}

} // namespace lbx
