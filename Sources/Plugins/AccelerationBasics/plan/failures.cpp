#include "failures.hpp"
#include "slot_values.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"
#include "Plugins/DuckDBPostgres/functions/types/long_lists.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Of the expression's own operation, whatever its parts do.
bool IsUntrusted(const Expression &own) {
	if (own.GetExpressionClass() == ExpressionClass::BOUND_CAST) {
		const LogicalType &from = own.Cast<BoundCastExpression>().child->return_type, &to = own.return_type;
		return !from.IsIntegral() || !to.IsIntegral() || !to.IsSigned() ||
		       GetTypeIdSize(from.InternalType()) + !from.IsSigned() > GetTypeIdSize(to.InternalType());
	}
	auto &name = FunctionName(own);
	return !name.empty() && name != LOOKUP_FUNCTION && name != CLASS_FUNCTION && !IsSummandPart(own) &&
	       !LongListOf(own);
}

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

bool MayFail(const Expression &expression, Trust trust) {
	return trust == Trust::NOTHING ? AnyPart(expression, IsUntrusted) : expression.CanThrow();
}

bool ComparesColumns(const Expression &expression) {
	using Class = ExpressionClass;
	static const std::set<Class> comparing{Class::BOUND_COLUMN_REF,  Class::BOUND_COMPARISON, Class::BOUND_BETWEEN,
	                                       Class::BOUND_CONJUNCTION, Class::BOUND_OPERATOR,   Class::BOUND_CAST};
	bool compares =
		(comparing.count(expression.GetExpressionClass()) || LongListOf(expression)) && !IsUntrusted(expression);
	ExpressionIterator::EnumerateChildren(expression, [&](const Expression &child) {
		compares = compares && (child.IsFoldable() || SlotOf(child) || ComparesColumns(child));
	});
	return compares;
}

bool MayFailOnRows(vector<Bound> &expressions, const Snapshot &dataset, idx_t table) {
	CalendarCalls calendar{dataset, table};
	bool may_fail = false;
	for (auto &expression : expressions) {
		calendar.Unmark(expression);
		auto rest = expression->Copy();
		calendar.ReplaceByConstants(rest);
		may_fail |= MayFail(*rest, Trust::DECLARATIONS);
	}
	return may_fail;
}

} // namespace lbx
