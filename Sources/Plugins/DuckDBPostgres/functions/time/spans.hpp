#pragma once

#include "../binding.hpp"

namespace lbx {

// In microseconds, a month being 30 days and a day 24 hours: what intervals are ordered by.
__int128 SpanOf(duckdb::interval_t value);
// What is left of a month goes to days of which it has 30, what is left of a day to its 24 hours.
duckdb::interval_t Scaled(duckdb::interval_t value, double factor, double divisor = 1);
// The sums of the parts of so many intervals, divided by their number.
duckdb::interval_t MeanInterval(__int128 months, __int128 days, __int128 micros, int64_t count);
// What percentile_cont gives for this part of the way from one interval to the next.
duckdb::interval_t IntervalBetween(duckdb::interval_t first, duckdb::interval_t second, double part);
// With `has_days` each 24 hours are a day, as in the difference of two timestamps.
duckdb::interval_t IntervalOfSpan(int64_t micros, bool has_days);
// What stands in for min, or for max.
duckdb::AggregateFunction ExtremeInterval(bool is_greatest);

} // namespace lbx
