// Under a row policy an error must not depend on a hidden row, so every call counts as one that can fail
// (postgres/passes/row_policies.cpp). The calendar's calls are an exception where statistics show that no time is
// infinite or far away: they then fail on no row.
#include "expressions.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct CalendarCalls {
	const Snapshot &dataset;
	const idx_t table;

	bool HasOrdinaryTimes(const BoundColumnRefExpression &column) const {
		auto limit = 250 * 365 * TicksPerDay(column.return_type);
		if (limit == 0 || column.binding.table_index != table) {
			return false;
		}
		auto zone = PlannedZone(dataset, column.binding.column_index);
		return zone.min >= -limit && zone.max <= limit;
	}

	// Whether it is such a column, or its conversion or truncation. Removes the markers that say otherwise.
	bool IsSafeTime(Bound &expression) const {
		if (auto column = ColumnOf(*expression)) {
			return HasOrdinaryTimes(*column);
		}
		auto type = expression->return_type.id();
		if (type != LogicalTypeId::DATE && type != LogicalTypeId::TIMESTAMP && type != LogicalTypeId::TIMESTAMP_TZ) {
			return false;
		}
		if (expression->GetExpressionClass() == ExpressionClass::BOUND_CAST) {
			return IsSafeTime(expression->Cast<BoundCastExpression>().child);
		}
		auto name = FunctionName(*expression);
		if (name.empty()) {
			return false;
		}
		auto &arguments = expression->Cast<BoundFunctionExpression>().children;
		if (name == "lbx_fallible" && IsSafeTime(arguments[0])) {
			expression = std::move(arguments[0]);
			return true;
		}
		auto constant = arguments.size() == 2 ? ConstantText(*arguments[0]) : "";
		bool truncates = name == "date_trunc" && (constant == "day" || constant == "week" || constant == "month" ||
		                                          constant == "quarter" || constant == "year" || constant == "hour");
		return (truncates || (name == "timezone" && !constant.empty())) && IsSafeTime(arguments[1]);
	}

	// The same for all parts of an expression.
	void Unmark(Bound &expression) const {
		if (!IsSafeTime(expression)) {
			ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { Unmark(child); });
		}
	}

	void ReplaceByConstants(Bound &expression) const {
		if (IsSafeTime(expression)) {
			expression = make_uniq<BoundConstantExpression>(Value(expression->return_type));
		} else {
			ExpressionIterator::EnumerateChildren(*expression, [&](Bound &child) { ReplaceByConstants(child); });
		}
	}
};

} // namespace

bool MayFailOnRows(vector<Bound> &expressions, const Snapshot &dataset, idx_t table) {
	CalendarCalls calendar{dataset, table};
	bool may_fail = false;
	for (auto &expression : expressions) {
		calendar.Unmark(expression);
		auto rest = expression->Copy();
		calendar.ReplaceByConstants(rest);
		may_fail |= rest->CanThrow();
	}
	return may_fail;
}

} // namespace lbx
