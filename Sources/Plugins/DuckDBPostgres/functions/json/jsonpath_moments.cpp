// .datetime() in SQL/JSON paths. What it gives is a string in ISO 8601's form that has the name of its type as its only key.
#include "../formatting/format.hpp"
#include "jsonpath.hpp"
#include "../time/zones.hpp"

#include "duckdb/common/types/date.hpp"
#include "duckdb/common/types/time.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct PathMoment {
	std::optional<date_t> date;
	std::optional<dtime_t> time;
	// Seconds ahead of UTC.
	std::optional<int32_t> offset;

	static std::optional<PathMoment> Read(const string &text) {
		PathMoment read;
		int numbers[3];
		int used = 0;
		auto rest = text.c_str();
		if (sscanf(rest, "%6d-%2d-%2d%n", numbers, numbers + 1, numbers + 2, &used) == 3) {
			if (!Date::IsValid(numbers[0], numbers[1], numbers[2])) {
				return std::nullopt;
			}
			read.date = Date::FromDate(numbers[0], numbers[1], numbers[2]);
			rest += used;
			if (*rest != ' ' && *rest != 'T') {
				return *rest ? std::nullopt : std::optional(read);
			}
			rest++;
		}
		double seconds = 0;
		if (sscanf(rest, "%2d:%2d:%9lf%n", numbers, numbers + 1, &seconds, &used) != 3 || !(seconds >= 0 && seconds < 60) ||
		    !Time::IsValidTime(numbers[0], numbers[1], 0, 0)) {
			return std::nullopt;
		}
		read.time = dtime_t(Time::FromTime(numbers[0], numbers[1], 0).micros + std::llround(seconds * 1e6));
		return read.ReadOffset(rest + used) ? std::optional(read) : std::nullopt;
	}

	bool ReadOffset(const char *text) {
		unsigned hours = 0;
		unsigned minutes = 0;
		int used = 0;
		if (*text != '+' && *text != '-') {
			return !*text;
		}
		sscanf(text + 1, "%2u%n:%2u%n", &hours, &used, &minutes, &used);
		offset = static_cast<int32_t>(hours * 3600 + minutes * 60) * (*text == '-' ? -1 : 1);
		return used > 0 && !text[1 + used] && hours <= 15 && minutes < 60;
	}

	static PathMoment Read(const string &text, const string &pattern) {
		auto items = ReadTemplate(pattern);
		auto has = [&](std::initializer_list<const char *> beginnings) {
			return std::any_of(items.begin(), items.end(), [&](const FormatItem &item) {
				return std::any_of(beginnings.begin(), beginnings.end(), [&](const char *word) { return StringUtil::StartsWith(item.word, word); });
			});
		};
		std::optional<int32_t> minutes;
		auto moment = Parsed(text, items, minutes);
		PathMoment read;
		if (has({"Y", "MM", "MON", "D", "J", "RM"})) {
			read.date = Date::FromDate(moment.year, moment.month, moment.day);
		}
		if (has({"HH", "MI", "SS", "MS", "US", "FF"}) || !read.date) {
			read.time = Time::FromTime(moment.hour, moment.minute, moment.second, moment.micros);
		}
		if (has({"TZ"})) {
			read.offset = minutes.value_or(0) * 60;
		}
		return read;
	}

	Json Written() const {
		auto zone = offset ? OffsetWritten(*offset) : string();
		auto json =
			Json::String((date ? Date::ToString(*date) : "") + (date && time ? "T" : "") + (time ? Time::ToString(*time) : "") + zone + (zone.size() == 3 ? ":00" : ""));
		json.keys.push_back(!time ? "date" : string(date ? "timestamp" : "time") + (offset ? " with" : " without") + " time zone");
		return json;
	}

	// Microseconds in UTC; of two times that are the same moment, the one further west is the later.
	std::tuple<int64_t, int32_t> Order() const {
		auto micros = date.value_or(date_t(0)).days * Interval::MICROS_PER_DAY + time.value_or(dtime_t(0)).micros - offset.value_or(0) * Interval::MICROS_PER_SEC;
		return {micros, date ? 0 : -offset.value_or(0)};
	}
};

} // namespace

std::optional<Json> MomentOf(const string &text, const std::optional<string> &pattern) {
	try {
		auto moment = pattern ? PathMoment::Read(text, *pattern) : PathMoment::Read(text);
		return moment && (!moment->date || std::abs(moment->date->days) < 100000000) ? std::optional(moment->Written()) : std::nullopt;
	} catch (const InterruptException &) {
		throw;
	} catch (const Exception &) {
		return std::nullopt;
	}
}

std::optional<int> CompareMoments(const Json &left, const Json &right) {
	auto a = left.keys.empty() ? std::nullopt : PathMoment::Read(left.text);
	auto b = right.keys.empty() ? std::nullopt : PathMoment::Read(right.text);
	if (!a || !b || a->date.has_value() != b->date.has_value()) {
		return std::nullopt;
	}
	if (a->offset.has_value() != b->offset.has_value()) {
		Fail("LBX-0002", "0A000", "cannot compare a value with a time zone and one without in a jsonpath\nGive both an offset.");
	}
	return a->Order() < b->Order() ? -1 : a->Order() > b->Order();
}

} // namespace lbx
