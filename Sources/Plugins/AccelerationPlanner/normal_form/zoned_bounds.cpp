// A timestamp or a date that is compared with an instant is converted in each row, and no zone map can judge that. The
// bound is converted instead. In Berlin:
//
//   WHERE at::timestamptz >= '2026-06-01 00:00+00'
//   WHERE at >= '2026-06-01 02:00'
//
// Where the clocks change, local times are not in the order of their instants. So near such a change the comparison
// stays, and gets a bound beside it that holds for both offsets.
#include "rules.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// No zone changes its offset by more, or twice within that time.
constexpr int64_t OFFSET_CHANGE_MICROS_MAX = 26 * Interval::MICROS_PER_HOUR;
// About 1,500 years from 1970. Beyond it lie the infinities, and sums could overflow.
constexpr int64_t ZONED_BOUND_MICROS_MAX = 50'000'000'000'000'000;

// The local times between which an instant falls, by the offsets in force around it.
struct LocalBounds {
	int64_t earliest, latest;
};

// Under a row policy, what is cast has a marker.
const Expression *CastInput(const Expression &expression, LogicalTypeId target) {
	if (expression.GetExpressionClass() != ExpressionClass::BOUND_CAST || expression.return_type.id() != target) {
		return nullptr;
	}
	auto &input = *expression.Cast<BoundCastExpression>().child;
	return FunctionName(input) == "lbx_fallible" ? input.Cast<BoundFunctionExpression>().children[0].get() : &input;
}

// The column of dates or timestamps that the expression makes instants of, or null.
const Expression *LocalColumnOf(const Expression &expression) {
	auto local = CastInput(expression, LogicalTypeId::TIMESTAMP_TZ);
	if (auto date = local ? CastInput(*local, LogicalTypeId::TIMESTAMP) : nullptr) {
		local = date;
	}
	bool is_local = local && (local->return_type == LogicalType::TIMESTAMP || local->return_type == LogicalType::DATE);
	return is_local && ColumnOf(*local) ? local : nullptr;
}

std::optional<LocalBounds> LocalBoundsOf(ClientContext &context, const Expression &bound) {
	Value value;
	if (!bound.IsFoldable() || !ExpressionExecutor::TryEvaluateScalar(context, bound, value) || value.IsNull()) {
		return std::nullopt;
	}
	auto instant = value.GetValueUnsafe<int64_t>();
	if (instant < -ZONED_BOUND_MICROS_MAX || instant > ZONED_BOUND_MICROS_MAX) {
		return std::nullopt;
	}
	if (ExpressionSettings::Of(context).IsUTC()) {
		return LocalBounds{instant, instant};
	}
	LocalBounds bounds{INT64_MAX, INT64_MIN};
	for (int64_t distance : {-OFFSET_CHANGE_MICROS_MAX, int64_t(0), OFFSET_CHANGE_MICROS_MAX}) {
		auto local = Value::TIMESTAMPTZ(timestamp_tz_t(instant + distance)).CastAs(context, LogicalType::TIMESTAMP);
		auto micros = local.GetValueUnsafe<int64_t>() - distance;
		bounds = {MinValue(bounds.earliest, micros), MaxValue(bounds.latest, micros)};
	}
	return bounds;
}

// A date counts as its midnight.
Bound CompareWithLocalTime(const Expression &column, ExpressionType comparison, int64_t micros) {
	auto bound = Value::TIMESTAMP(timestamp_t(micros));
	if (column.return_type == LogicalType::DATE) {
		bool rounds_up = comparison == ExpressionType::COMPARE_GREATERTHANOREQUALTO ||
		                 comparison == ExpressionType::COMPARE_LESSTHAN;
		bound = Value::DATE(Timestamp::GetDate(timestamp_t(micros + (rounds_up ? Interval::MICROS_PER_DAY - 1 : 0))));
	}
	return make_uniq<BoundComparisonExpression>(comparison, column.Copy(), make_uniq<BoundConstantExpression>(bound));
}

// Null where the comparison is of another kind.
Bound WithLocalBound(ClientContext &context, const BoundComparisonExpression &comparison) {
	using Type = ExpressionType;
	bool is_flipped = !LocalColumnOf(*comparison.left);
	auto column = LocalColumnOf(is_flipped ? *comparison.right : *comparison.left);
	if (!column) {
		return nullptr;
	}
	auto kind = is_flipped ? FlipComparisonExpression(comparison.GetExpressionType()) : comparison.GetExpressionType();
	bool is_lower = kind == Type::COMPARE_GREATERTHAN || kind == Type::COMPARE_GREATERTHANOREQUALTO;
	bool is_upper = kind == Type::COMPARE_LESSTHAN || kind == Type::COMPARE_LESSTHANOREQUALTO;
	auto bounds = is_lower || is_upper || kind == Type::COMPARE_EQUAL
	                  ? LocalBoundsOf(context, is_flipped ? *comparison.left : *comparison.right)
	                  : std::nullopt;
	if (!bounds) {
		return nullptr;
	}
	vector<Bound> conditions;
	if (!is_upper) {
		conditions.push_back(
			CompareWithLocalTime(*column, is_lower ? kind : Type::COMPARE_GREATERTHANOREQUALTO, bounds->earliest));
	}
	if (!is_lower) {
		conditions.push_back(
			CompareWithLocalTime(*column, is_upper ? kind : Type::COMPARE_LESSTHANOREQUALTO, bounds->latest));
	}
	if (bounds->earliest != bounds->latest) {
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
		if (auto local = WithLocalBound(context.context, condition->Cast<BoundComparisonExpression>())) {
			condition = std::move(local);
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
