// date_trunc and to_char of times, computed once for each distinct bucket.
#pragma once
#include "../formatting/format.hpp"

namespace lbx {

// date_trunc(field, timestamptz), or with the name of a zone behind them. Its bind data is null where it cannot
// compute the call: for a constant field that it does not know, and for a zone that is no constant.
ScalarFunction ZonedTruncation(bool names_zone);
// The length in microseconds of a field of date_trunc below a day, 0 for a longer one, nothing for an unknown one.
std::optional<int64_t> ClockUnit(const string &field);
// The first year of the decade, century or millennium, which has so many years.
int32_t FirstYear(int32_t year, int64_t years);
Moment MomentOf(duckdb::timestamp_t value);

} // namespace lbx
