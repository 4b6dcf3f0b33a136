// 1. The text is cut into fields: numbers with what joins them (1/8/1999, 8-Jan-1999), times (they have a colon), words and offsets.
// 2. Numbers of a date are gathered in their order, with a month that was named; what they mean shows at the end: a year has more than
//    two digits or stands where DateStyle has it.
#include "moments.hpp"

#include "../formatting/format.hpp"

#include "duckdb/common/types/date.hpp"

#include <cctype>

namespace lbx {

using namespace duckdb;

namespace {

struct ZoneOffset {
	const char *name;
	int minutes;
};

// PostgreSQL's default abbreviations that are not names of zones to the engine, or other ones.
const ZoneOffset ZONES[] = {{"z", 0},      {"zulu", 0},   {"utc", 0},    {"gmt", 0},    {"ut", 0},      {"pst", -480}, {"pdt", -420},
                            {"mst", -420}, {"mdt", -360}, {"cst", -360}, {"cdt", -300}, {"est", -300},  {"edt", -240}, {"akst", -540},
                            {"akdt", -480}, {"hst", -600}, {"ast", -240}, {"adt", -180}, {"bst", 60},   {"west", 60},  {"cet", 60},
                            {"cest", 120}, {"eet", 120},  {"eest", 180}, {"msk", 180},  {"ist", 120},   {"jst", 540},  {"kst", 540},
                            {"aest", 600}, {"aedt", 660}, {"acst", 570}, {"acdt", 630}, {"awst", 480},  {"nzst", 720}, {"nzdt", 780}};

std::optional<int> OffsetOf(const string &abbreviation) {
	for (auto &zone : ZONES) {
		if (abbreviation == zone.name) {
			return zone.minutes;
		}
	}
	return std::nullopt;
}

string OffsetText(int minutes) {
	char text[16];
	snprintf(text, sizeof(text), "%c%02d:%02d", minutes < 0 ? '-' : '+', std::abs(minutes) / 60, std::abs(minutes) % 60);
	return text;
}

bool IsDigit(char letter) {
	return letter >= '0' && letter <= '9';
}

bool IsLetter(char letter) {
	return std::isalpha(static_cast<unsigned char>(letter)) != 0;
}

struct Number {
	int64_t value;
	idx_t digits;
};

class MomentReader {
public:
	MomentReader(std::string_view text, lbx_day_order order) : text(text), order(order) {
	}

	std::optional<string> Read(MomentKind kind) {
		is_clock = (kind == MomentKind::TIME || kind == MomentKind::TIME_TZ) && text.find(':') > 8 && text.find_first_of("-/") >= 6;
		while (at < text.size()) {
			auto letter = text[at];
			bool is_well = true;
			if (std::isspace(static_cast<unsigned char>(letter)) || letter == ',' || ((letter == '-' || letter == '/') && !has_time)) {
				at++;
			} else if (IsDigit(letter)) {
				is_well = ReadNumber();
			} else if (letter == '+' || letter == '-') {
				is_well = ReadOffset();
			} else if (IsLetter(letter)) {
				is_well = ReadWord();
			} else {
				is_well = false;
			}
			if (!is_well) {
				return std::nullopt;
			}
		}
		return Written(kind);
	}

private:
	Number Digits() {
		Number number {0, 0};
		for (; at < text.size() && IsDigit(text[at]) && number.digits < 10; at++, number.digits++) {
			number.value = number.value * 10 + (text[at] - '0');
		}
		return number;
	}

	bool ReadNumber() {
		auto number = Digits();
		auto next = at < text.size() ? text[at] : ' ';
		if (next == ':' && !has_time) {
			return ReadTime(number);
		}
		bool has_date = is_clock || has_day_of_year || is_julian || numbers.size() + (month > 0) >= 3;
		if (!has_time && has_date && (number.digits == 6 || number.digits == 4)) { // 040506
			has_time = true;
			auto whole = number.digits == 4 ? number.value * 100 : number.value;
			hour = whole / 10000;
			minute = whole / 100 % 100;
			second = whole % 100;
			return ReadFraction();
		}
		if (has_date) {
			return false;
		}
		if (numbers.empty() && month == 0 && (number.digits == 8 || number.digits == 6)) { // 19990108, 990108
			auto year = number.value / 10000;
			numbers = {{year, number.digits - 4}, {number.value / 100 % 100, 2}, {number.value % 100, 2}};
			is_year_first = true;
			if (at < text.size() && (text[at] == 'T' || text[at] == 't')) {
				at++;
			}
			return true;
		}
		if (next == '.' && numbers.empty() && number.digits == 4) { // 1999.008
			auto begin = ++at;
			auto day = Digits();
			if (at - begin == 3 && (at == text.size() || !strchr(".-/", text[at]))) {
				numbers = {number, day};
				has_day_of_year = true;
				return true;
			}
			at = begin;
			numbers.push_back(number);
			return true;
		}
		numbers.push_back(number);
		if (at + 1 < text.size() && (next == 'T' || next == 't') && IsDigit(text[at + 1])) {
			at++;
		} else if (next == '.' || next == '/' || next == '-') {
			at++;
		}
		return true;
	}

	bool ReadFraction() {
		if (at < text.size() && text[at] == '.') {
			at++;
			int64_t unit = 1000000;
			for (; at < text.size() && IsDigit(text[at]); at++) {
				micros += unit == 1 ? text[at] >= '5' : unit / 10 * (text[at] - '0');
				unit /= 10;
			}
		}
		return true;
	}

	bool ReadTime(Number first) {
		has_time = true;
		hour = first.value;
		at++;
		minute = Digits().value;
		if (at < text.size() && text[at] == ':') {
			at++;
			second = Digits().value;
		}
		return ReadFraction();
	}

	// +05, -0800, +05:30, behind a time.
	bool ReadOffset() {
		if (!has_time || !zone.empty()) {
			return false;
		}
		int sign = text[at++] == '-' ? -1 : 1;
		auto hours = Digits();
		int64_t minutes = hours.digits > 2 ? hours.value / 100 * 60 + hours.value % 100 : hours.value * 60;
		if (at < text.size() && text[at] == ':') {
			at++;
			minutes += Digits().value;
		}
		if (hours.digits == 0 || minutes > 960) {
			return false;
		}
		zone = OffsetText(sign * static_cast<int>(minutes));
		// Zones had seconds before there were railways.
		if (at < text.size() && text[at] == ':') {
			auto begin = at++;
			Digits();
			zone += (zone.size() == 3 ? ":00" : "") + string(text.substr(begin, at - begin));
		}
		return true;
	}

	bool ReadWord() {
		auto begin = at;
		while (at < text.size() && IsLetter(text[at])) {
			at++;
		}
		auto word = StringUtil::Lower(string(text.substr(begin, at - begin)));
		if (word == "j" && numbers.empty() && at < text.size() && IsDigit(text[at])) {
			is_julian = true;
			numbers.push_back(Digits());
			return true;
		}
		if (word == "am" || word == "pm") {
			is_afternoon = word == "pm";
			has_half = true;
			return has_time;
		}
		if (word == "bc" || word == "ad") {
			is_before = word == "bc";
			return true;
		}
		if (word == "t" && !has_time) {
			return true;
		}
		for (int i = 0; i < 12 && word.size() >= 3 && month == 0; i++) {
			if (StringUtil::StartsWith(StringUtil::Lower(MONTHS[i]), word == "sept" ? "sep" : word)) {
				month = i + 1;
				at += at < text.size() && (text[at] == '.' || text[at] == '-' || text[at] == '/');
				return true;
			}
		}
		for (int i = 0; i < 7 && word.size() >= 3; i++) {
			if (StringUtil::StartsWith(StringUtil::Lower(DAYS[i]), word)) {
				return true;
			}
		}
		return ReadZone(begin, word);
	}

	bool ReadZone(idx_t begin, const string &word) {
		if (!zone.empty() || word.size() < 1) {
			return false;
		}
		auto end = std::min(text.find(' ', begin), text.size());
		auto offset = FixedOffset(text.substr(begin, end - begin));
		if (offset) {
			at = end;
			zone = OffsetText(*offset);
			return true;
		}
		while (at < text.size() && (IsLetter(text[at]) || IsDigit(text[at]) || strchr("/_+-", text[at]))) {
			at++;
		}
		auto name = text.substr(begin, at - begin);
		if (name.find('/') == std::string_view::npos) {
			return false;
		}
		zone = " " + string(name);
		return true;
	}

	// 3. What the numbers mean

	bool ReadDate(int64_t &year, int64_t &day) {
		Number of_year {0, 0};
		if (month > 0 && numbers.size() == 2) {
			bool is_first = numbers[0].digits > 2 || numbers[0].value > 31 || (order == LBX_YEAR_FIRST && numbers[1].digits <= 2);
			of_year = numbers[is_first ? 0 : 1];
			day = numbers[is_first ? 1 : 0].value;
		} else if (month == 0 && numbers.size() == 3) {
			bool is_first = is_year_first || numbers[0].digits > 2 || order == LBX_YEAR_FIRST;
			bool is_day_first = !is_first && order == LBX_DAY_FIRST;
			of_year = numbers[is_first ? 0 : 2];
			month = numbers[is_first || is_day_first ? 1 : 0].value;
			day = numbers[is_first ? 2 : is_day_first ? 0 : 1].value;
		} else {
			return false;
		}
		year = of_year.value;
		if (of_year.digits <= 2 && !is_before) {
			year += year < 70 ? 2000 : 1900;
		}
		return year > 0 && (!is_before || year <= 4714) && month >= 1 && month <= 12 && day >= 1 && Date::IsValid(is_before ? 1 - year : year, month, day);
	}

	std::optional<string> Written(MomentKind kind) {
		string result;
		bool is_time = kind == MomentKind::TIME || kind == MomentKind::TIME_TZ;
		if (!is_time || !numbers.empty()) {
			int64_t year = 0;
			int64_t day = 0;
			if (is_julian || has_day_of_year) {
				auto date = is_julian ? date_t(static_cast<int32_t>(numbers[0].value - 2440588))
				                      : date_t(Date::FromDate(numbers[0].value, 1, 1).days + static_cast<int32_t>(numbers[1].value) - 1);
				result = Date::ToString(date);
			} else if (ReadDate(year, day)) {
				char date[40];
				snprintf(date, sizeof(date), "%04lld-%02d-%02lld", static_cast<long long>(year), static_cast<int>(month), static_cast<long long>(day));
				result = date;
			} else {
				return std::nullopt;
			}
		}
		if (has_half) {
			if (hour < 1 || hour > 12) {
				return std::nullopt;
			}
			hour = hour % 12 + (is_afternoon ? 12 : 0);
		}
		if (hour > 24 || minute > 59 || second > 60 || (is_time && !has_time)) {
			return std::nullopt;
		}
		// A leap second, and a fraction that was rounded up, go on into the next minute.
		second += micros / 1000000;
		micros %= 1000000;
		minute += second / 60;
		second %= 60;
		hour += minute / 60;
		minute %= 60;
		result += is_before ? " (BC)" : "";
		if (kind != MomentKind::DATE) {
			char time[40];
			snprintf(time, sizeof(time), "%02d:%02d:%02d.%06d", static_cast<int>(hour), static_cast<int>(minute), static_cast<int>(second), static_cast<int>(micros));
			result = is_time ? time : result + " " + time;
		}
		if (kind == MomentKind::TIMESTAMP_TZ || kind == MomentKind::TIME_TZ) {
			result += zone;
		}
		return result;
	}

	std::string_view text;
	const lbx_day_order order;
	idx_t at = 0;
	vector<Number> numbers;
	int64_t month = 0;
	int64_t hour = 0;
	int64_t minute = 0;
	int64_t second = 0;
	int64_t micros = 0;
	string zone;
	bool has_time = false;
	// A time without a date before it.
	bool is_clock = false;
	bool has_half = false;
	bool is_afternoon = false;
	bool is_before = false;
	bool is_julian = false;
	bool has_day_of_year = false;
	bool is_year_first = false;
};

std::string_view Trimmed(std::string_view text) {
	auto first = text.find_first_not_of(" \t\n\r");
	return first == std::string_view::npos ? std::string_view() : text.substr(first, text.find_last_not_of(" \t\n\r") + 1 - first);
}

// What every engine reads: 1999-01-08, and behind it 04:05:06 with a fraction and +05 or +05:30.
bool IsIso(std::string_view text, bool has_zone) {
	static const char *const shape = "0000-00-00 00:00:00";
	if (text.size() != 10 && text.size() < 19) {
		return false;
	}
	for (idx_t i = 0; i < std::min<idx_t>(text.size(), 19); i++) {
		bool fits = shape[i] == '0' ? IsDigit(text[i]) : text[i] == shape[i] || (i == 10 && text[i] == 'T');
		if (!fits) {
			return false;
		}
	}
	// The engine cuts a seventh digit of a fraction off, and knows no leap second.
	if (text.size() >= 19 && (text[17] == '6' || std::min(text.find_first_not_of("0123456789.", 19), text.size()) > 26)) {
		return false;
	}
	// A timestamp without a zone leaves out the one that its text has.
	return text.find_first_not_of(has_zone ? "0123456789.+-:Z" : "0123456789.", std::min<idx_t>(text.size(), 19)) == std::string_view::npos;
}

} // namespace

std::optional<string> IsoMoment(std::string_view text, MomentKind kind, lbx_day_order order) {
	text = Trimmed(text);
	if (text.empty() || IsIso(text, kind == MomentKind::TIMESTAMP_TZ) || text.size() > 100) {
		return std::nullopt;
	}
	return MomentReader(text, order).Read(kind);
}

string MomentWord(std::string_view text) {
	auto word = StringUtil::Lower(string(Trimmed(text)));
	return word == "now" || word == "today" || word == "tomorrow" || word == "yesterday" ? word : string();
}

std::optional<int> FixedOffset(std::string_view text) {
	auto word = StringUtil::Lower(string(Trimmed(text)));
	auto sign = word[0] == '<' ? word.find('>') + 1 : word.find_first_not_of("abcdefghijklmnopqrstuvwxyz");
	if (sign >= word.size()) {
		return OffsetOf(word);
	}
	if (!strchr("+-", word[sign]) || !IsDigit(word[sign + 1])) {
		return std::nullopt;
	}
	char *end = nullptr;
	auto hours = strtol(word.c_str() + sign + 1, &end, 10);
	auto rest = *end == ':' && IsDigit(end[1]) ? strtol(end + 1, &end, 10) : 0;
	return *end || hours > 15 || rest > 59 ? std::nullopt : std::optional<int>((hours * 60 + rest) * (word[sign] == '+' ? -1 : 1));
}

string ZoneNamed(std::string_view text) {
	auto offset = FixedOffset(text);
	if (!offset) {
		return string();
	}
	int minutes = *offset;
	if (minutes == 0) {
		return "UTC";
	}
	// There are zones of whole hours, whose names count to the west. offset_zones.cpp has the others.
	if (minutes % 60 == 0 && std::abs(minutes) <= 720) {
		return "Etc/GMT" + string(minutes < 0 ? "+" : "-") + std::to_string(std::abs(minutes) / 60);
	}
	return "<" + OffsetText(minutes) + ">" + OffsetText(-minutes);
}

} // namespace lbx
