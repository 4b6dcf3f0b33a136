#include "key_columns.hpp"

namespace lbx {
using namespace duckdb;

const BoundColumnRefExpression *BucketedColumn(const Expression &value, int64_t &days) {
	static const std::map<string, int64_t> unit_days{{"minute", 1}, {"hour", 1},     {"day", 1},   {"week", 7},
	                                                 {"month", 31}, {"quarter", 92}, {"year", 366}};
	// A POSIX zone may be a week away.
	constexpr int64_t ZONE_DAYS = 8;
	if (!TicksPerDay(value.return_type) || ColumnOf(value)) {
		return TicksPerDay(value.return_type) ? ColumnOf(value) : nullptr;
	}
	if (value.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		auto &cast = value.Cast<BoundCastExpression>();
		days += 1 + ZONE_DAYS * (HasZone(cast.return_type) != HasZone(cast.child->return_type));
		return cast.try_cast ? nullptr : BucketedColumn(*cast.child, days);
	}
	auto &name = FunctionName(value);
	if (name != "date_trunc" && name != "timezone") {
		return nullptr;
	}
	auto &arguments = value.Cast<BoundFunctionExpression>().children;
	auto text = arguments.size() == 2 ? StringUtil::Lower(ConstantText(*arguments[0])) : "";
	if (text.empty() || (name == "date_trunc" && !unit_days.count(text))) {
		return nullptr;
	}
	days += name == "timezone" ? ZONE_DAYS : unit_days.at(text) + 1;
	return BucketedColumn(*arguments[1], days);
}

bool PartitionsBy(LogicalOperator &op, const ColumnBinding &column) {
	auto is_listed = [&](const vector<Bound> &list) {
		return std::any_of(list.begin(), list.end(),
		                   [&](const Bound &own) { return ColumnOf(*own) && ColumnOf(*own)->binding == column; });
	};
	if (op.type == LogicalOperatorType::LOGICAL_DISTINCT) {
		return is_listed(op.Cast<LogicalDistinct>().distinct_targets);
	}
	return std::all_of(op.expressions.begin(), op.expressions.end(),
	                   [&](const Bound &call) { return is_listed(call->Cast<BoundWindowExpression>().partitions); });
}

} // namespace lbx
