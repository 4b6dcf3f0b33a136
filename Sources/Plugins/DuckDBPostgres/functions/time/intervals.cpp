// Intervals in constants: units in any order, hours with colons, SQL's 1-2 and ISO 8601's P1Y2M. Fractions of a unit go to the next smaller
// ones, a month having 30 days.
#include "moments.hpp"
#include "../rows.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

constexpr long double SECOND = 1e6;

struct Unit {
	const char *name; // without the s of its plural
	long double months;
	long double days;
	long double micros;
};

const Unit UNITS[] = {{"microsecond", 0, 0, 1},     {"usec", 0, 0, 1},        {"us", 0, 0, 1},           {"millisecond", 0, 0, 1000},
                      {"msec", 0, 0, 1000},         {"ms", 0, 0, 1000},       {"second", 0, 0, SECOND},  {"sec", 0, 0, SECOND},
                      {"s", 0, 0, SECOND},          {"minute", 0, 0, 60e6},   {"min", 0, 0, 60e6},       {"m", 0, 0, 60e6},
                      {"hour", 0, 0, 3600e6},       {"hr", 0, 0, 3600e6},     {"h", 0, 0, 3600e6},       {"day", 0, 1, 0},
                      {"d", 0, 1, 0},               {"week", 0, 7, 0},        {"w", 0, 7, 0},            {"month", 1, 0, 0},
                      {"mon", 1, 0, 0},             {"year", 12, 0, 0},       {"yr", 12, 0, 0},          {"y", 12, 0, 0},
                      {"decade", 120, 0, 0},        {"dec", 120, 0, 0},       {"century", 1200, 0, 0},   {"centurie", 1200, 0, 0},
                      {"cent", 1200, 0, 0},         {"c", 1200, 0, 0},        {"millennium", 12000, 0, 0}, {"mil", 12000, 0, 0}};

// What interval day to second(3) keeps, as PostgreSQL's modifier says it: a bit a field in the high half, digits of a second in the low one.
struct IntervalFields {
	enum { MONTHS = 2, YEARS = 4, DAYS = 8, HOURS = 1024, MINUTES = 2048, SECONDS = 4096 };
	int32_t modifier = INT32_MAX;

	const Unit &Last() const {
		auto bits = modifier >> 16;
		string name = bits & SECONDS ? "second" : bits & MINUTES ? "minute" : bits & HOURS ? "hour" : bits & DAYS ? "day" : bits & MONTHS ? "month" : "year";
		return *std::find_if(std::begin(UNITS), std::end(UNITS), [&](const Unit &unit) { return name == unit.name; });
	}

	interval_t Fitted(interval_t value) const {
		auto &last = Last();
		if (last.months > 0) {
			return {value.months - value.months % static_cast<int32_t>(last.months), 0, 0};
		}
		if (last.micros != SECOND) {
			return {value.months, value.days, last.days > 0 ? 0 : value.micros - value.micros % static_cast<int64_t>(last.micros)};
		}
		auto unit = static_cast<int64_t>(std::pow(10, 6 - std::min(modifier & 0xFFFF, 6)));
		auto rest = value.micros % unit;
		if (__builtin_add_overflow(value.micros - rest, rest * 2 / unit * unit, &value.micros)) {
			Fail(failures::OUT_OF_RANGE, "22008", "interval out of range");
		}
		return value;
	}
};

class IntervalReader {
public:
	explicit IntervalReader(std::string_view text, IntervalFields fields = {}) : text(text), fields(fields) {}

	bool Read() {
		SkipBlanks();
		return at < text.size() && (text[at] == 'P' ? ReadIso() : ReadUnits());
	}

	std::optional<string> Written() const {
		if (std::max(months, days) > INT32_MAX || std::min(months, days) < INT32_MIN || micros > INT64_MAX || micros < INT64_MIN) {
			return std::nullopt;
		}
		return std::to_string(int64_t(months)) + " months " + std::to_string(int64_t(days)) + " days " + std::to_string(int64_t(micros)) + " microseconds";
	}

private:
	void SkipBlanks() {
		while (at < text.size() && (std::isspace(static_cast<unsigned char>(text[at])) || text[at] == '@')) {
			at++;
		}
	}

	bool IsNumberAt(idx_t place) const {
		return place < text.size() && (std::isdigit(static_cast<unsigned char>(text[place])) || text[place] == '.');
	}

	bool ReadNumber(long double &value) {
		is_negative = at < text.size() && text[at] == '-';
		at += at < text.size() && (text[at] == '-' || text[at] == '+');
		auto begin = at;
		while (IsNumberAt(at)) {
			at++;
		}
		if (begin == at || at - begin > 30) {
			return false;
		}
		char *end = nullptr;
		string digits(text.substr(begin, at - begin));
		value = strtold(digits.c_str(), &end) * (is_negative ? -1 : 1);
		return *end == 0;
	}

	void Add(const Unit &unit, long double value) {
		auto whole_months = unit.months >= 12 ? std::nearbyint(value * unit.months) : std::trunc(value * unit.months + (value < 0 ? -1e-9 : 1e-9));
		auto all_days = value * unit.days + (unit.months > 0 && unit.months < 12 ? (value * unit.months - whole_months) * 30 : 0);
		auto whole_days = std::trunc(all_days + (all_days < 0 ? -1e-9 : 1e-9));
		months += whole_months;
		days += whole_days;
		micros += std::nearbyint(value * unit.micros + (all_days - whole_days) * 86400e6);
	}

	// 04:05:06.7, and 05:06 for hours and minutes; for minutes and seconds with a fraction, or where the fields are those two.
	bool ReadClock(long double hours) {
		long double parts[2] = {0, 0};
		bool was_negative = is_negative;
		auto begin = at;
		int count = 0;
		for (; count < 2 && at < text.size() && text[at] == ':'; count++) {
			at++;
			if (!IsNumberAt(at) || !ReadNumber(parts[count])) {
				return false;
			}
		}
		if (count == 1 && (text.find('.', begin) < at || fields.modifier >> 16 == (IntervalFields::MINUTES | IntervalFields::SECONDS))) {
			parts[1] = std::exchange(parts[0], std::abs(std::exchange(hours, 0)));
		}
		auto seconds = std::abs(hours) * 3600 + parts[0] * 60 + parts[1];
		micros += std::nearbyint(seconds * SECOND) * (was_negative ? -1 : 1);
		return parts[0] < 60 && parts[1] <= 60;
	}

	const Unit *UnitNamed(string name) const {
		for (int i = 0; i < 2; i++) {
			for (auto &unit : UNITS) {
				if (name == unit.name) {
					return &unit;
				}
			}
			if (name.size() < 2 || name.back() != 's') {
				return nullptr;
			}
			name.pop_back();
		}
		return nullptr;
	}

	bool ReadUnits() {
		for (; at < text.size(); SkipBlanks()) {
			if (StringUtil::Lower(string(text.substr(at))) == "ago") {
				months = -months;
				days = -days;
				micros = -micros;
				return true;
			}
			long double value = 0;
			if (!ReadNumber(value)) {
				return false;
			}
			if (at < text.size() && text[at] == ':') {
				if (!ReadClock(value)) {
					return false;
				}
				continue;
			}
			if (at < text.size() && text[at] == '-' && IsNumberAt(at + 1)) { // years-months
				long double more = 0;
				bool was_negative = is_negative;
				at++;
				if (!ReadNumber(more) || more >= 12) {
					return false;
				}
				months += std::trunc(value * 12 + (was_negative ? -more : more));
				continue;
			}
			SkipBlanks();
			auto begin = at;
			while (at < text.size() && std::isalpha(static_cast<unsigned char>(text[at]))) {
				at++;
			}
			bool is_last = at == text.size();
			// A number before a time counts days, the last one the last field.
			auto name = begin == at ? string(is_last ? fields.Last().name : "d") : StringUtil::Lower(string(text.substr(begin, at - begin)));
			auto unit = UnitNamed(name);
			if (!unit) {
				return false;
			}
			Add(*unit, value);
		}
		return true;
	}

	bool ReadIso() {
		bool is_time = false;
		for (at++; at < text.size();) {
			if (text[at] == 'T') {
				is_time = true;
				at++;
				continue;
			}
			long double value = 0;
			if (!ReadNumber(value) || at == text.size()) {
				return false;
			}
			auto letter = text[at++];
			auto unit = letter == 'M' ? UnitNamed(is_time ? "min" : "mon") : strchr(is_time ? "HS" : "YWD", letter) ? UnitNamed(StringUtil::Lower(string(1, letter))) : nullptr;
			if (!unit) {
				return false;
			}
			Add(*unit, value);
		}
		return true;
	}

	std::string_view text;
	IntervalFields fields;
	idx_t at = 0;
	// Whole numbers; the 64 bits of their digits are exact for all that an interval holds.
	long double months = 0;
	long double days = 0;
	long double micros = 0;
	bool is_negative = false;
};

} // namespace

std::optional<string> PlainInterval(std::string_view text) {
	IntervalReader reader(text);
	return text.size() < 200 && reader.Read() ? reader.Written() : std::optional<string>();
}

void AddIntervalFields(Functions &functions) {
	const LogicalType type = LogicalType::INTERVAL;
	functions.Add(Each("lbx_fitted_interval", {type, INT4}, type, [](const Row &row) { return IntervalFields{row.Get<int32_t>(1)}.Fitted(row.Get<interval_t>(0)); }));
	functions.Add(Each("lbx_fitted_interval", {TEXT, INT4}, type, [](const Row &row) {
		IntervalFields fields{row.Get<int32_t>(1)};
		auto text = row.Copy(0);
		IntervalReader reader(text, fields);
		auto plain = text.size() < 200 && reader.Read() ? reader.Written() : std::nullopt;
		interval_t value;
		if (!plain || !Interval::FromString(*plain, value)) {
			Fail(failures::INVALID_VALUE, "22007", "invalid input syntax for type interval: \"" + text + "\"");
		}
		return fields.Fitted(value);
	}));
}

} // namespace lbx
