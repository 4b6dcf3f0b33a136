// A column that is cast to its bound's type is converted in each row, and no zone map can judge that. The bound is
// converted instead. In Berlin:
//
//   WHERE at::timestamptz >= '2026-06-01 00:00+00'      WHERE millis::double > 1.5e12
//   WHERE at >= '2026-06-01 02:00'                      WHERE millis > 1499999999997 AND millis::double > 1.5e12
//
// Where the clocks change, local times are not in the order of their instants, and a double rounds large integers. So
// there the comparison stays, and gets a bound beside it that holds in any case.
#include "../slots/slots.hpp"
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// No zone changes its offset by more, or twice within that time.
constexpr int64_t OFFSET_CHANGE_MICROS_MAX = 26 * Interval::MICROS_PER_HOUR;
// About 1,500 years from 1970. Beyond it lie the infinities, and sums could overflow.
constexpr int64_t ZONED_BOUND_MICROS_MAX = 50'000'000'000'000'000;

// The values of a column, in microseconds or as integers, between which lie all that equal a bound after their cast.
struct ColumnBounds {
	int64_t lowest, highest;
};

// Under a row policy, what is cast has a marker.
const Expression *CastInput(const Expression &expression, LogicalTypeId target) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || expression.return_type.id() != target) {
		return nullptr;
	}
	auto &input = *expression.Cast<BoundCastExpression>().child;
	return FunctionName(input) == "lbx_fallible" ? input.Cast<BoundFunctionExpression>().children[0].get() : &input;
}

// The column that the expression casts without changing the order of its values, or null.
const Expression *CastColumnOf(const Expression &expression) {
	if (auto number = CastInput(expression, LogicalTypeId::DOUBLE)) {
		auto &type = number->return_type;
		return (type == LogicalType::BIGINT || type == LogicalType::INTEGER) && ColumnOf(*number) ? number : nullptr;
	}
	auto local = CastInput(expression, LogicalTypeId::TIMESTAMP_TZ);
	// DuckDB moves a timestamp to a date itself, if it is a constant.
	auto timestamp = local ? local : Slots::BeingPlanned() ? &expression : nullptr;
	if (auto date = timestamp ? CastInput(*timestamp, LogicalTypeId::TIMESTAMP) : nullptr;
	    date && date->return_type == LogicalType::DATE) {
		local = date;
	}
	bool is_local = local && (local->return_type == LogicalType::TIMESTAMP || local->return_type == LogicalType::DATE);
	return is_local && ColumnOf(*local) ? local : nullptr;
}

// Whether every bound of this type equals one value of the column's, or one midnight.
bool IsConvertedExactly(ClientContext &context, const LogicalType &bound) {
	return bound.id() == LogicalTypeId::TIMESTAMP ||
	       (bound.id() == LogicalTypeId::TIMESTAMP_TZ && ExpressionSettings::Of(context).IsUTC());
}

// Nothing for NULL, NaN, and what lies near or beyond the ends of the column's type.
std::optional<ColumnBounds> BoundsOf(ClientContext &context, const Value &bound, const LogicalType &column,
                                     bool is_exact) {
	if (bound.IsNull()) {
		return std::nullopt;
	} else if (bound.type().id() == LogicalTypeId::DOUBLE) {
		// A cast errs by at most one part in 2^53.
		auto number = bound.GetValue<double>(), margin = 2 + std::ldexp(std::abs(number), -50);
		bool fits = std::abs(number) < (column == LogicalType::INTEGER ? 2e9 : 9e18);
		return fits ? std::optional(ColumnBounds{int64_t(number - margin), int64_t(number + margin)}) : std::nullopt;
	}
	auto instant = bound.GetValueUnsafe<int64_t>();
	if (instant < -ZONED_BOUND_MICROS_MAX || instant > ZONED_BOUND_MICROS_MAX) {
		return std::nullopt;
	} else if (is_exact) {
		return ColumnBounds{instant, instant};
	}
	ColumnBounds bounds{INT64_MAX, INT64_MIN};
	for (int64_t distance : {-OFFSET_CHANGE_MICROS_MAX, int64_t(0), OFFSET_CHANGE_MICROS_MAX}) {
		auto local = Value::TIMESTAMPTZ(timestamp_tz_t(instant + distance)).CastAs(context, LogicalType::TIMESTAMP);
		auto micros = local.GetValueUnsafe<int64_t>() - distance;
		bounds = {MinValue(bounds.lowest, micros), MaxValue(bounds.highest, micros)};
	}
	return bounds;
}

// What a column of that type is compared with. A date counts as its midnight.
Value BoundOfColumn(const LogicalType &type, ExpressionType comparison, const ColumnBounds &bounds) {
	using Type = ExpressionType;
	bool is_lower = comparison == Type::COMPARE_GREATERTHAN || comparison == Type::COMPARE_GREATERTHANOREQUALTO;
	auto number = is_lower ? bounds.lowest : bounds.highest;
	if (type == LogicalType::DATE) {
		bool rounds_up = comparison == Type::COMPARE_GREATERTHANOREQUALTO || comparison == Type::COMPARE_LESSTHAN;
		return Value::DATE(Timestamp::GetDate(timestamp_t(number + (rounds_up ? Interval::MICROS_PER_DAY - 1 : 0))));
	}
	return type.IsIntegral() ? Value::Numeric(type, number) : Value::TIMESTAMP(timestamp_t(number));
}

// The same in a generic plan, for each run's bound.
Bound SlotOfColumn(const LogicalType &type, ExpressionType comparison, const Expression &bound, bool is_exact) {
	return Slots::BeingPlanned()->Derive(bound.Copy(), type, [=](ClientContext &context, const Value &value) {
		auto bounds = BoundsOf(context, value, type, is_exact);
		if (!bounds) {
			throw InvalidInputException("the bound does not suit a generic plan");
		}
		return BoundOfColumn(type, comparison, *bounds);
	});
}

// Null where the comparison is of another kind.
Bound WithBoundOfColumn(ClientContext &context, const BoundComparisonExpression &comparison) {
	using Type = ExpressionType;
	bool is_flipped = !CastColumnOf(*comparison.left);
	auto column = CastColumnOf(is_flipped ? *comparison.right : *comparison.left);
	auto &bound = is_flipped ? *comparison.left : *comparison.right;
	auto kind = is_flipped ? FlipComparisonExpression(comparison.GetExpressionType()) : comparison.GetExpressionType();
	bool is_lower = kind == Type::COMPARE_GREATERTHAN || kind == Type::COMPARE_GREATERTHANOREQUALTO;
	bool is_upper = kind == Type::COMPARE_LESSTHAN || kind == Type::COMPARE_LESSTHANOREQUALTO;
	if (!column || !(is_lower || is_upper || kind == Type::COMPARE_EQUAL)) {
		return nullptr;
	}
	auto &type = column->return_type;
	bool is_exact = IsConvertedExactly(context, bound.return_type);
	std::optional<ColumnBounds> known;
	if (Value value; bound.IsFoldable() && ExpressionExecutor::TryEvaluateScalar(context, bound, value)) {
		known = BoundsOf(context, value, type, is_exact);
	}
	if (!known && !(Slots::BeingPlanned() && Slots::IsComputedFromSlots(bound))) {
		return nullptr;
	}
	vector<Bound> conditions;
	auto add = [&](Type own) {
		Bound value = known ? make_uniq<BoundConstantExpression>(BoundOfColumn(type, own, *known))
		                    : SlotOfColumn(type, own, bound, is_exact);
		conditions.push_back(make_uniq<BoundComparisonExpression>(own, column->Copy(), std::move(value)));
	};
	if (!is_upper) {
		add(is_lower ? kind : Type::COMPARE_GREATERTHANOREQUALTO);
	}
	if (!is_lower) {
		add(is_upper ? kind : Type::COMPARE_LESSTHANOREQUALTO);
	}
	if (known ? known->lowest != known->highest : !is_exact) {
		conditions.push_back(comparison.Copy());
	}
	return AllOf(std::move(conditions));
}

void LocalizeBoundsIn(RuleContext &context, Bound &condition) {
	if (condition->GetExpressionClass() == ExpressionClass::BOUND_CONJUNCTION) {
		for (auto &part : condition->Cast<BoundConjunctionExpression>().children) {
			LocalizeBoundsIn(context, part);
		}
	} else if (condition->GetExpressionClass() == ExpressionClass::BOUND_COMPARISON) {
		if (auto moved = WithBoundOfColumn(context.context, condition->Cast<BoundComparisonExpression>())) {
			condition = std::move(moved);
			context.Applied();
		}
	}
}

} // namespace

void LocalizeZonedBounds(RuleContext &context) {
	EachOperator(*context.root, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_FILTER) {
			for (auto &condition : op.expressions) {
				LocalizeBoundsIn(context, condition);
			}
		}
	});
}

} // namespace lbx
