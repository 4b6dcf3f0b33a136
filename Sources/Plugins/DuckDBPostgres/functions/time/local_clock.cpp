#include "local_clock.hpp"

#include "duckdb/planner/expression/bound_reference_expression.hpp"

namespace lbx {

using namespace duckdb;

BoundZone::BoundZone(ClientContext &context, const string &named) : name(named), is_sessions(named.empty()) {
	auto conversion = [&](const LogicalType &from, const LogicalType &to) {
		Bound value = make_uniq<BoundReferenceExpression>(from, 0);
		if (is_sessions) {
			return CastTo(context, std::move(value), to);
		}
		auto zone = OwnCall(context, "lbx_zone", Arguments(BoundText(named)));
		return EngineCall(context, "timezone", Arguments(std::move(zone), std::move(value)));
	};
	to_local = conversion(LogicalType::TIMESTAMP_TZ, LogicalType::TIMESTAMP);
	to_instant = conversion(LogicalType::TIMESTAMP, LogicalType::TIMESTAMP_TZ);
	if (Value zone; is_sessions) {
		name = context.TryGetCurrentSetting("TimeZone", zone) ? zone.ToString() : "UTC";
	}
}

static int64_t Convert(ExpressionExecutor &conversion, const Value &time) {
	DataChunk input;
	input.data.emplace_back(time);
	input.SetCardinality(1);
	Vector result(conversion.expressions[0]->return_type, 1);
	conversion.ExecuteExpression(input, result);
	return result.GetValue(0).GetValueUnsafe<int64_t>();
}

LocalClock::LocalClock(ClientContext &context, const BoundZone &zone)
	: is_utc(zone.name == "UTC"), to_local(context, *zone.to_local), to_instant(context, *zone.to_instant) {}

int64_t LocalClock::Offset(int64_t second) {
	// The first and last days of the type's range are not whole.
	static constexpr int64_t SECONDS_MAX = 9'223'371'800'000;
	auto instant = std::clamp(second, -SECONDS_MAX, SECONDS_MAX) * Interval::MICROS_PER_SEC;
	return Convert(to_local, Value::TIMESTAMPTZ(timestamp_tz_t(instant))) - instant;
}

LocalClock::Day LocalClock::Survey(int64_t day) {
	int64_t before = day * Interval::SECS_PER_DAY;
	int64_t after = before + Interval::SECS_PER_DAY - 1;
	Day found{0, Offset(before), Offset(after)};
	while (found.offset_before != found.offset_after && after - before > 1) {
		auto middle = before + (after - before) / 2;
		(Offset(middle) == found.offset_before ? before : after) = middle;
		found.change = after * Interval::MICROS_PER_SEC;
	}
	return found;
}

int64_t LocalClock::Local(int64_t instant) {
	if (is_utc) {
		return instant;
	}
	auto number = FloorDivide(instant, Interval::MICROS_PER_DAY);
	auto &day = days.Get(number, [&] { return Survey(number); });
	int64_t local;
	if (__builtin_add_overflow(instant, instant < day.change ? day.offset_before : day.offset_after, &local)) {
		Fail(failures::OUT_OF_RANGE, "22008", "timestamp out of range");
	}
	return local;
}

int64_t LocalClock::Instant(int64_t local) {
	if (is_utc) {
		return local;
	}
	return instants.Get(local, [&] { return Convert(to_instant, Value::TIMESTAMP(timestamp_t(local))); });
}

} // namespace lbx
