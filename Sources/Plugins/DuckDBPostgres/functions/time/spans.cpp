// Functions that choose among intervals by their length. The engine's own compare them part by part, so that '1 day' is above '25 hours' or, with
// '-2 hours' added, above '23 hours'.
#include "spans.hpp"
#include "../functions.hpp"
#include "../rows.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

__int128 SpanOf(interval_t value) {
	return (static_cast<__int128>(value.months) * Interval::DAYS_PER_MONTH + value.days) * Interval::MICROS_PER_DAY + value.micros;
}

interval_t Scaled(interval_t value, double factor, double divisor) {
	auto to_micros = [](double seconds) { return std::nearbyint(seconds * 1e6) / 1e6; };
	double months = value.months * factor / divisor;
	double days = value.days * factor / divisor;
	double left_days = to_micros((months - std::trunc(months)) * 30);
	double seconds = to_micros((days - std::trunc(days) + left_days - std::trunc(left_days)) * 86400);
	double more_days = std::trunc(seconds / 86400);
	seconds -= more_days * 86400;
	double whole_days = std::trunc(days) + std::trunc(left_days) + more_days;
	double micros = std::nearbyint(value.micros * factor / divisor + seconds * 1e6);
	if (!(std::abs(months) < 2147483648.0 && std::abs(whole_days) < 2147483648.0 && std::abs(micros) < 9223372036854775807.0)) {
		Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
	}
	interval_t result;
	result.months = static_cast<int32_t>(months);
	result.days = static_cast<int32_t>(whole_days);
	result.micros = static_cast<int64_t>(micros);
	return result;
}

namespace {

using ChosenInterval = std::optional<interval_t>;

// SIGN is 1 for the longest, -1 for the shortest. Of equal ones aggregates keep the last, and functions the first.
template <int SIGN>
struct IntervalChoice {
	static bool IgnoreNull() { return true; }
	static void Initialize(ChosenInterval &state) { new (&state) ChosenInterval(); }
	static void Offer(ChosenInterval &state, interval_t value) {
		if (!state || (SpanOf(value) - SpanOf(*state)) * SIGN >= 0) {
			state = value;
		}
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		Offer(state, input);
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &, idx_t) {
		Offer(state, input);
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		if (source) {
			Offer(target, *source);
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (!state) {
			return data.ReturnNull();
		}
		target = *state;
	}

	static AggregateFunction Aggregate(const char *name) {
		auto function = AggregateFunction::UnaryAggregate<ChosenInterval, interval_t, interval_t, IntervalChoice>(LogicalType::INTERVAL, LogicalType::INTERVAL);
		function.catalog_name = SYSTEM_CATALOG;
		function.schema_name = "pg_catalog";
		function.name = name;
		return function;
	}

	static ScalarFunction Scalar(const char *name) {
		auto function = EachWithNull(name, {LogicalType::INTERVAL}, LogicalType::INTERVAL, [](const Row &row) {
			ChosenInterval chosen;
			for (idx_t i = row.Count(); i-- > 0;) {
				if (!row.IsNull(i)) {
					Offer(chosen, row.Get<interval_t>(i));
				}
			}
			return chosen;
		});
		function.varargs = LogicalType::INTERVAL;
		return function;
	}
};

// In the engine's memory.
struct GatheredIntervals {
	interval_t *values;
	idx_t count, capacity;
	// The engine negates it for a descending order.
	double fraction;

	void Add(interval_t value, double wanted, ArenaAllocator &memory) {
		if (count == capacity) {
			capacity = std::max<idx_t>(4, 2 * capacity);
			auto larger = reinterpret_cast<interval_t *>(memory.AllocateAligned(capacity * sizeof(interval_t)));
			std::copy_n(values, count, larger);
			values = larger;
		}
		values[count++] = value;
		fraction = wanted;
	}
};

interval_t Moved(interval_t value, interval_t step, __int128 sign) {
	if (__builtin_add_overflow(value.months, step.months * sign, &value.months) || __builtin_add_overflow(value.days, step.days * sign, &value.days) ||
	    __builtin_add_overflow(value.micros, step.micros * sign, &value.micros)) {
		Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
	}
	return value;
}

struct IntervalPercentile {
	static bool IgnoreNull() { return true; }
	static void Initialize(GatheredIntervals &state) { state = {}; }
	template <class A, class B, class STATE, class OP>
	static void Operation(STATE &state, const A &value, const B &fraction, AggregateBinaryInput &data) {
		state.Add(value, fraction, data.input.allocator);
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &data) {
		std::for_each_n(source.values, source.count, [&](interval_t value) { target.Add(value, source.fraction, data.allocator); });
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			return data.ReturnNull();
		}
		if (!(std::abs(state.fraction) <= 1)) {
			Fail(failures::OUT_OF_RANGE, "22003", "percentile value is not between 0 and 1\nThe median is 0.5.");
		}
		auto is_before = [sign = std::signbit(state.fraction) ? -1 : 1](interval_t a, interval_t b) { return (SpanOf(a) - SpanOf(b)) * sign < 0; };
		double place = 0;
		auto part = std::modf(std::abs(state.fraction) * (state.count - 1), &place);
		auto lower = state.values + static_cast<idx_t>(place);
		auto end = state.values + state.count;
		std::nth_element(state.values, lower, end, is_before);
		auto upper = part > 0 ? std::min_element(lower + 1, end, is_before) : lower;
		target = IntervalBetween(*lower, *upper, part);
	}
};

// The planner aggregates intervals as the numbers that these give, and makes the result an interval again.
void AddIntervalParts(Functions &functions) {
	const LogicalType type = LogicalType::INTERVAL, number = LogicalType::BIGINT, sum = LogicalType::HUGEINT;
	functions.Add(Each("lbx_interval_months", {type}, number,
	                   [](const Row &row) { return int64_t(row.Get<interval_t>(0).months); }));
	functions.Add(
		Each("lbx_interval_days", {type}, number, [](const Row &row) { return int64_t(row.Get<interval_t>(0).days); }));
	functions.Add(
		Each("lbx_interval_micros", {type}, number, [](const Row &row) { return row.Get<interval_t>(0).micros; }));
	functions.Add(Each("lbx_interval_mean", {sum, sum, sum, number}, type, [](const Row &row) {
		auto part = [&](idx_t i) { return __int128(row.Get<hugeint_t>(i).upper) << 64 | row.Get<hugeint_t>(i).lower; };
		auto count = row.Get<int64_t>(3);
		return count > 0 ? ChosenInterval(MeanInterval(part(0), part(1), part(2), count)) : std::nullopt;
	}));
	functions.Add(Each("lbx_interval_of_span", {number}, type,
	                   [](const Row &row) { return IntervalOfSpan(row.Get<int64_t>(0), true); }));
	// It fails unless IntervalOfSpan gives the same interval back.
	functions.Add(Each("lbx_interval_span", {type, LogicalType::BOOLEAN}, number, [](const Row &row) {
		auto value = row.Get<interval_t>(0);
		auto span = static_cast<int64_t>(SpanOf(value));
		auto again = IntervalOfSpan(span, row.Get<bool>(1));
		if (value.months != 0 || again.days != value.days || again.micros != value.micros) {
			Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
		}
		return span;
	}));
}

} // namespace

interval_t MeanInterval(__int128 months, __int128 days, __int128 micros, int64_t count) {
	// What is left of months goes to the days, what is left of those to the time.
	auto more_days = months % count * Interval::DAYS_PER_MONTH;
	auto rest = (more_days % count + days % count) * Interval::MICROS_PER_DAY;
	interval_t mean;
	if (__builtin_add_overflow(months / count, 0, &mean.months) ||
	    __builtin_add_overflow(days / count, more_days / count, &mean.days) ||
	    __builtin_add_overflow(micros, rest, &micros) || __builtin_add_overflow(micros / count, 0, &mean.micros)) {
		Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
	}
	return mean;
}

interval_t IntervalBetween(interval_t first, interval_t second, double part) {
	return Moved(first, Scaled(Moved(second, first, -1), part), 1);
}

interval_t IntervalOfSpan(int64_t micros, bool has_days) {
	auto days = has_days ? micros / Interval::MICROS_PER_DAY : 0;
	return {0, static_cast<int32_t>(days), micros - days * Interval::MICROS_PER_DAY};
}

AggregateFunction ExtremeInterval(bool is_greatest) {
	return is_greatest ? IntervalChoice<1>::Aggregate("lbx_interval_max") : IntervalChoice<-1>::Aggregate("lbx_interval_min");
}

void AddIntervalChoices(Functions &functions) {
	functions.Add(ExtremeInterval(true));
	functions.Add(ExtremeInterval(false));
	functions.Add(IntervalChoice<1>::Scalar("lbx_interval_greatest"));
	functions.Add(IntervalChoice<-1>::Scalar("lbx_interval_least"));
	const LogicalType type = LogicalType::INTERVAL;
	auto percentile = AggregateFunction::BinaryAggregate<GatheredIntervals, interval_t, double, interval_t, IntervalPercentile>(type, LogicalType::DOUBLE, type);
	percentile.name = "quantile_cont";
	functions.Overload(percentile);
	AddIntervalParts(functions);
}

} // namespace lbx
