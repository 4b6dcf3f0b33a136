#pragma once

#include "../binding.hpp"

namespace lbx {

// In microseconds, a month being 30 days and a day 24 hours: what intervals are ordered by.
__int128 SpanOf(duckdb::interval_t value);
// What is left of a month goes to days of which it has 30, what is left of a day to its 24 hours.
duckdb::interval_t Scaled(duckdb::interval_t value, double factor, double divisor = 1);
// What stands in for min, or for max.
duckdb::AggregateFunction ExtremeInterval(bool is_greatest);

} // namespace lbx
