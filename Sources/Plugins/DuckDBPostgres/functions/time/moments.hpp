// Dates, times and intervals as PostgreSQL reads them in constants, written so that the engine reads them.
#pragma once
#include "../functions.hpp"
#include "lbx_dialect.h"

#include <optional>
#include <string_view>

namespace lbx {

enum class MomentKind : uint8_t { DATE, TIME, TIME_TZ, TIMESTAMP, TIMESTAMP_TZ };

// 'Jan 8 1999', '1/8/1999', '19990108 040506 PST': as ISO 8601 has it, with the offset or name of a zone behind it. Nothing for what
// the engine reads by itself, and for what is no such text.
std::optional<string> IsoMoment(std::string_view text, MomentKind kind, lbx_day_order order);

// '1 day ago', 'P1Y2M', '1-2', '3 4:05:06': months, days and microseconds. Nothing for what is no interval.
std::optional<string> PlainInterval(std::string_view text);

// 'y', 'off', 'tr': true or false. Nothing for what is neither.
std::optional<string> PlainBoolean(string text);

// now, today, tomorrow, yesterday; empty for any other text.
string MomentWord(std::string_view text);

// Minutes ahead of UTC of an abbreviation (EDT) or an offset in POSIX's sense (+05, UTC+5), which counts to the west.
std::optional<int> FixedOffset(std::string_view text);
// The zone of such an offset in the engine's spelling; empty for any other text.
string ZoneNamed(std::string_view text);

} // namespace lbx
