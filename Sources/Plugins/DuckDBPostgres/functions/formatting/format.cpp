#include "format.hpp"
#include "../time/zones.hpp"
#include "../running_call.hpp"

#include "duckdb/common/types/date.hpp"

#include <algorithm>

namespace lbx {

using namespace duckdb;

const char *const MONTHS[12] = {"January", "February", "March",     "April",   "May",      "June",
                                "July",    "August",   "September", "October", "November", "December"};
const char *const DAYS[7] = {"Sunday", "Monday", "Tuesday", "Wednesday", "Thursday", "Friday", "Saturday"};

// Longer words first where one begins another.
static const char *const WORDS[] = {
    "A.D.",  "A.M.",  "B.C.", "P.M.", "SSSSS", "SSSS", "HH24", "HH12", "Y,YYY", "YYYY", "IYYY", "IDDD", "MONTH",
    "FF1",   "FF2",   "FF3",  "FF4",  "FF5",   "FF6",  "TZH",  "TZM",  "YYY",   "IYY",  "DDD",  "DAY",  "MON",
    "AD",    "AM",    "BC",   "CC",   "DD",    "DY",   "HH",   "ID",   "IW",    "IY",   "MI",   "MM",   "MS",
    "OF",    "PM",    "RM",   "SS",   "TZ",    "US",   "WW",   "YY",   "D",     "I",    "J",    "Q",    "W",
    "Y"};

static int64_t ShownYear(const Moment &moment) {
	return moment.year <= 0 && !moment.is_interval ? 1 - moment.year : moment.year;
}

struct NumberWord {
	const char *word;
	int width;
	int64_t (*value)(const Moment &);
};

static int64_t TwelveHours(const Moment &moment) {
	return moment.hour % 12 == 0 ? 12 : moment.hour % 12;
}

// Most templates consist of these, so they are looked up once and not for each row.
static const NumberWord NUMBER_WORDS[] = {
	{"YYYY", 4, ShownYear},
	{"MM", 2, [](const Moment &moment) -> int64_t { return moment.month; }},
	{"DD", 2, [](const Moment &moment) -> int64_t { return moment.day; }},
	{"HH24", 2, [](const Moment &moment) -> int64_t { return moment.hour; }},
	{"HH12", 2, TwelveHours},
	{"HH", 2, TwelveHours},
	{"MI", 2, [](const Moment &moment) -> int64_t { return moment.minute; }},
	{"SS", 2, [](const Moment &moment) -> int64_t { return moment.second; }},
	{"MS", 3, [](const Moment &moment) -> int64_t { return moment.micros / 1000; }},
	{"US", 6, [](const Moment &moment) -> int64_t { return moment.micros; }},
};

static bool Matches(std::string_view text, idx_t at, const char *word) {
	idx_t size = strlen(word);
	if (text.size() - at < size) {
		return false;
	}
	for (idx_t i = 0; i < size; i++) {
		if (std::toupper(static_cast<unsigned char>(text[at + i])) != word[i]) {
			return false;
		}
	}
	return true;
}

vector<FormatItem> ReadTemplate(std::string_view text) {
	vector<FormatItem> items;
	bool fills = true;
	for (idx_t at = 0; at < text.size();) {
		CheckRunningCall(items.size() * sizeof(FormatItem));
		if (Matches(text, at, "FM") || Matches(text, at, "FX") || Matches(text, at, "TM")) {
			fills = fills && !Matches(text, at, "FM");
			at += 2;
			continue;
		}
		FormatItem item;
		for (auto word : WORDS) {
			if (Matches(text, at, word)) {
				item.word = word;
				break;
			}
		}
		item.fills = fills;
		if (!item.word.empty()) {
			item.text = string(text.substr(at, item.word.size()));
			at += item.word.size();
			if (Matches(text, at, "TH")) {
				item.suffix = text[at];
				at += 2;
			}
			for (auto &number : NUMBER_WORDS) {
				item.number = item.word == number.word ? &number : item.number;
			}
			fills = true;
		} else if (text[at] == '"') {
			for (at++; at < text.size() && text[at] != '"'; at++) {
				at += text[at] == '\\' && at + 1 < text.size();
				item.text += text[at];
			}
			at++;
		} else {
			at += text.substr(at, 2) == "\\\"";
			item.text = string(1, text[at++]);
		}
		items.push_back(std::move(item));
	}
	return items;
}

// As the template's word is written: MONTH, Month or month; of names padded to nine letters.
static string Cased(string name, const FormatItem &item, idx_t width) {
	bool is_upper = std::isupper(static_cast<unsigned char>(item.text[0]));
	bool is_capital = is_upper && item.text.size() > 1 && std::islower(static_cast<unsigned char>(item.text[1]));
	for (idx_t i = 0; i < name.size(); i++) {
		name[i] = is_upper && (i == 0 || !is_capital) ? std::toupper(name[i]) : std::tolower(name[i]);
	}
	if (item.fills && name.size() < width) {
		name.append(width - name.size(), ' ');
	}
	return name;
}

static void AppendNumber(string &result, int64_t value, int width, const FormatItem &item) {
	char digits[24];
	auto first = std::end(digits);
	for (auto rest = std::abs(value); rest > 0 || std::end(digits) - first < (item.fills ? std::max(width, 1) : 1);
	     rest /= 10) {
		*--first = char('0' + rest % 10);
	}
	if (value < 0) {
		*--first = '-';
	}
	std::for_each(first, std::end(digits), [&](char digit) { result.push_back(digit); });
	if (item.suffix) {
		auto last = std::abs(value) % 10;
		bool is_teen = std::abs(value) % 100 / 10 == 1;
		string ending = is_teen || last == 0 || last > 3 ? "th" : last == 1 ? "st" : last == 2 ? "nd" : "rd";
		result += item.suffix == 'T' ? StringUtil::Upper(ending) : ending;
	}
}

static string Number(int64_t value, int width, const FormatItem &item) {
	string text;
	AppendNumber(text, value, width, item);
	return text;
}

static const char *const ROMAN[12] = {"I", "II", "III", "IV", "V", "VI", "VII", "VIII", "IX", "X", "XI", "XII"};

static string Clock(const Moment &moment, const FormatItem &item) {
	auto &word = item.word;
	if (word.size() == 3 && word.substr(0, 2) == "FF") {
		int digits = word[2] - '0';
		return Number(moment.micros / static_cast<int64_t>(std::pow(10, 6 - digits)), digits, item);
	} else if (word == "SSSS" || word == "SSSSS") {
		return Number(moment.hour * 3600 + moment.minute * 60 + moment.second, 0, item);
	}
	string half = moment.hour % 24 < 12 ? "am" : "pm";
	if (word.size() == 4) {
		half = half.substr(0, 1) + ".m.";
	}
	return std::isupper(static_cast<unsigned char>(item.text[0])) ? StringUtil::Upper(half) : half;
}

static string Calendar(const Moment &moment, const FormatItem &item) {
	auto &word = item.word;
	auto year = ShownYear(moment);
	if (word == "Y,YYY") {
		FormatItem rest = item;
		rest.fills = true;
		return std::to_string(year / 1000) + "," + Number(year % 1000, 3, rest);
	} else if (word == "YYY" || word == "YY" || word == "Y") {
		return Number(year % static_cast<int64_t>(std::pow(10, word.size())), word.size(), item);
	} else if (word == "CC") {
		return Number(moment.year > 0 ? (moment.year + 99) / 100 : moment.year / 100 - 1, 2, item);
	} else if (moment.is_interval) {
		Fail(failures::INVALID_VALUE, "22007", "invalid format specification for an interval value\nIntervals are not tied to specific calendar dates.");
	}
	auto date = Date::FromDate(moment.year, moment.month, moment.day);
	int32_t iso_year;
	int32_t iso_week;
	Date::ExtractISOYearWeek(date, iso_year, iso_week);
	auto weekday = Date::ExtractISODayOfTheWeek(date) % 7;
	auto day_of_year = Date::ExtractDayOfTheYear(date);
	if (word == "MONTH" || word == "MON") {
		return Cased(string(MONTHS[moment.month - 1]).substr(0, word == "MON" ? 3 : 9), item, word == "MON" ? 3 : 9);
	} else if (word == "DAY" || word == "DY") {
		return Cased(string(DAYS[weekday]).substr(0, word == "DY" ? 3 : 9), item, word == "DY" ? 3 : 9);
	} else if (word == "DDD") {
		return Number(day_of_year, 3, item);
	} else if (word == "D") {
		return Number(weekday + 1, 1, item);
	} else if (word == "ID") {
		return Number(weekday == 0 ? 7 : weekday, 1, item);
	} else if (word == "IDDD") {
		return Number((iso_week - 1) * 7 + (weekday == 0 ? 7 : weekday), 3, item);
	} else if (word == "IW") {
		return Number(iso_week, 2, item);
	} else if (word == "WW") {
		return Number((day_of_year - 1) / 7 + 1, 2, item);
	} else if (word == "W") {
		return Number((moment.day - 1) / 7 + 1, 1, item);
	} else if (word == "Q") {
		return Number((moment.month - 1) / 3 + 1, 1, item);
	} else if (word == "J") {
		return Number(static_cast<int64_t>(Date::EpochDays(date)) + 2440588, 0, item);
	} else if (word == "RM") {
		return Cased(ROMAN[moment.month - 1], item, 4);
	} else if (word[0] == 'I') {
		return Number((iso_year > 0 ? iso_year : 1 - iso_year) % static_cast<int64_t>(std::pow(10, word.size())), word.size(), item);
	}
	string era = moment.year > 0 ? "ad" : "bc";
	if (word.size() == 4) {
		era = era.substr(0, 1) + "." + era.substr(1) + ".";
	}
	return std::isupper(static_cast<unsigned char>(item.text[0])) ? StringUtil::Upper(era) : era;
}

static string Zone(const Moment &moment, const FormatItem &item) {
	if (moment.is_interval) {
		Fail(failures::INVALID_VALUE, "22007", "invalid format specification for an interval value\nIntervals are not tied to specific calendar dates.");
	}
	auto written = OffsetWritten(moment.offset);
	if (item.word == "TZ") {
		return item.text[0] == 't' ? StringUtil::Lower(moment.zone) : moment.zone;
	}
	return item.word == "OF" ? written : item.word == "TZH" ? written.substr(0, 3) : written.size() > 3 ? written.substr(4) : "00";
}

string Written(const Moment &moment, const vector<FormatItem> &items) {
	static const std::set<string> clock = {"SSSS", "SSSSS", "AM", "PM", "A.M.", "P.M."};
	string result;
	result.reserve(items.size() > 8 ? 3 * items.size() : 0);
	for (auto &item : items) {
		if (item.number) {
			AppendNumber(result, item.number->value(moment), item.number->width, item);
		} else if (item.word.empty()) {
			std::for_each(item.text.begin(), item.text.end(), [&](char letter) { result.push_back(letter); });
		} else if (clock.count(item.word) || item.word.substr(0, 2) == "FF") {
			result += Clock(moment, item);
		} else if (item.word == "TZ" || item.word == "OF" || item.word == "TZH" || item.word == "TZM") {
			result += Zone(moment, item);
		} else {
			result += Calendar(moment, item);
		}
	}
	return result;
}

std::optional<FixedTemplate> FixedTemplate::Of(const vector<FormatItem> &items) {
	FixedTemplate fixed;
	for (auto &item : items) {
		if (item.word.empty()) {
			fixed.pattern += item.text;
		} else if (item.number && item.fills && !item.suffix) {
			fixed.pattern.append(item.number->width, '0');
			fixed.numbers.emplace_back(item.number, fixed.pattern.size());
		} else {
			return std::nullopt;
		}
	}
	return fixed;
}

string_t FixedTemplate::Write(const Moment &moment, Vector &result) const {
	auto text = StringVector::EmptyString(result, pattern.size());
	auto bytes = text.GetDataWriteable();
	memcpy(bytes, pattern.data(), pattern.size());
	for (auto [number, end] : numbers) {
		auto rest = uint32_t(number->value(moment));
		for (auto place = end; place > end - number->width; rest /= 10) {
			bytes[--place] = char('0' + rest % 10);
		}
	}
	text.Finalize();
	return text;
}

} // namespace lbx
