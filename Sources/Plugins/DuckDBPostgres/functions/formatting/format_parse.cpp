// to_date, to_timestamp and to_number: texts read by a template.
#include "format.hpp"

#include "duckdb/common/types/date.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

namespace {

class Reader {
public:
	explicit Reader(std::string_view text) : text(text) {
	}

	// A number of at most `width` digits; without a bound where no digits follow in the template.
	int64_t Number(const string &word, idx_t width) {
		SkipBlanks();
		bool is_negative = at < text.size() && text[at] == '-' && word[0] == 'Y';
		idx_t begin = at + is_negative;
		idx_t end = begin;
		while (end < text.size() && end - begin < width && std::isdigit(static_cast<unsigned char>(text[end]))) {
			end++;
		}
		if (end == begin) {
			auto value = string(text.substr(at, width));
			Fail(failures::INVALID_VALUE, "22007", "invalid value \"" + value + "\" for \"" + word + "\"");
		}
		at = end;
		auto value = std::stoll(string(text.substr(begin, end - begin)));
		return is_negative ? -value : value;
	}

	// Which of the names comes next, by their first `letters` or whole.
	int Name(const char *const *names, int count, idx_t letters, const string &word) {
		SkipBlanks();
		for (int i = 0; i < count; i++) {
			auto name = StringUtil::Lower(names[i]);
			name = name.substr(0, letters);
			if (StringUtil::Lower(string(text.substr(at, name.size()))) == name) {
				at += name.size();
				return i;
			}
		}
		Fail(failures::INVALID_VALUE, "22007", "invalid value \"" + string(text.substr(at, 9)) + "\" for \"" + word + "\"");
	}

	void SkipBlanks() {
		while (at < text.size() && std::isspace(static_cast<unsigned char>(text[at]))) {
			at++;
		}
	}

	// A separator of the template stands for any one of the text.
	void Skip(const string &item) {
		if (std::ispunct(static_cast<unsigned char>(item[0]))) {
			SkipBlanks();
		}
		if (at < text.size() && !std::isalnum(static_cast<unsigned char>(text[at]))) {
			at += text[at] != '-' || std::ispunct(static_cast<unsigned char>(item[0])) || item[0] == ' ';
		} else if (std::isalnum(static_cast<unsigned char>(item[0]))) {
			at = std::min(at + item.size(), text.size());
		}
	}

	std::string_view text;
	idx_t at = 0;
};

struct Fields {
	bool is_afternoon = false;
	bool has_half = false;
	bool is_before_christ = false;
	int64_t day_of_year = 0;
	int64_t iso_year = 0;
	int64_t iso_week = 0;
	int64_t iso_day = 1;
	int64_t julian = 0;
	int64_t century = 0;
	idx_t year_digits = 0;
};

} // namespace

static bool IsDigits(const string &word) {
	static const std::set<string> names = {"MONTH", "MON", "DAY", "DY", "AM", "PM", "A.M.", "P.M.", "AD", "BC", "A.D.", "B.C.", "RM", "TZ", "OF"};
	return !names.count(word);
}

static idx_t WidthOf(const string &word) {
	if (word == "YYYY" || word == "IYYY" || word == "HH24" || word == "HH12") {
		return word[0] == 'H' ? 2 : 4;
	}
	if (word == "SSSS" || word == "SSSSS") {
		return 5;
	}
	if (word == "US" || word.substr(0, 2) == "FF") {
		return 6;
	}
	return word == "MS" ? 3 : word == "J" ? 7 : word == "TZH" || word == "TZM" ? 2 : word.size();
}

static int64_t FullYear(int64_t year, idx_t digits) {
	if (digits == 2 || digits == 1) {
		return year + (year < 70 ? 2000 : 1900);
	}
	return digits == 3 ? year + (year < 520 ? 2000 : 1000) : year;
}

static void Take(const string &word, Reader &reader, idx_t width, Moment &moment, Fields &fields) {
	auto begin = reader.at;
	auto number = reader.Number(word, width);
	idx_t digits = reader.at - begin;
	if (word[0] == 'Y') {
		moment.year = word == "YYYY" || digits >= 4 ? number : FullYear(number, word.size());
		fields.year_digits = word.size();
	} else if (word == "MM") {
		moment.month = number;
	} else if (word == "DD") {
		moment.day = number;
	} else if (word == "DDD") {
		fields.day_of_year = number;
	} else if (word[0] == 'H') {
		moment.hour = number;
		fields.has_half = fields.has_half || word != "HH24";
	} else if (word == "MI") {
		moment.minute = number;
	} else if (word == "SS") {
		moment.second = number;
	} else if (word == "SSSS" || word == "SSSSS") {
		moment.hour = number / 3600;
		moment.minute = number / 60 % 60;
		moment.second = number % 60;
	} else if (word == "MS" || word == "US" || word[0] == 'F') {
		for (auto missing = digits; missing < 6; missing++) {
			number *= 10;
		}
		// FF3 rounds what has more digits.
		auto unit = word[0] == 'F' ? static_cast<int64_t>(std::pow(10, '6' - word[2])) : 1;
		moment.micros = (number + unit / 2) / unit * unit;
	} else if (word == "J") {
		fields.julian = number;
	} else if (word == "CC") {
		fields.century = number;
	} else if (word == "IW") {
		fields.iso_week = number;
	} else if (word == "ID") {
		fields.iso_day = number;
	} else if (word == "IDDD") {
		fields.iso_week = 1;
		fields.iso_day = number;
	} else if (word == "WW") {
		fields.day_of_year = number * 7 - 6;
	} else if (word == "W") {
		moment.day = number * 7 - 6;
	} else if (word[0] == 'I') {
		fields.iso_year = FullYear(number, word.size());
	}
}

static void Settle(Moment &moment, const Fields &fields, std::string_view text) {
	auto fail = [&]() { Fail(failures::INVALID_VALUE, "22008", "date/time field value out of range: \"" + string(text) + "\""); };
	if (fields.has_half) {
		if (moment.hour < 1 || moment.hour > 12) {
			Fail(failures::INVALID_VALUE, "22007", "hour \"" + std::to_string(moment.hour) + "\" is invalid for the 12-hour clock");
		}
		moment.hour = moment.hour % 12 + (fields.is_afternoon ? 12 : 0);
	}
	if (fields.century > 0 && fields.year_digits <= 2) {
		moment.year = (fields.century - 1) * 100 + (moment.year + 99) % 100 + 1;
	}
	// -44 is 44 BC, and there is no year 0.
	moment.year *= fields.is_before_christ ? -1 : 1;
	moment.year += moment.year < 0;
	if (std::abs(moment.year) > 5000000 || fields.day_of_year > (Date::IsLeapYear(moment.year) ? 366 : 365)) {
		fail();
	}
	std::optional<date_t> date;
	if (fields.julian > 0) {
		date = date_t(fields.julian - 2440588);
	} else if (fields.iso_week > 0) {
		date = date_t(Date::GetMondayOfCurrentWeek(Date::FromDate(fields.iso_year, 1, 4)).days + (fields.iso_week - 1) * 7 + fields.iso_day - 1);
	} else if (fields.day_of_year > 0) {
		date = date_t(Date::FromDate(moment.year, 1, 1).days + fields.day_of_year - 1);
	}
	if (date) {
		int32_t year;
		Date::Convert(*date, year, moment.month, moment.day);
		moment.year = year;
	}
	if (moment.hour > 23 || moment.minute > 59 || moment.second > 59 || !Date::IsValid(moment.year, moment.month, moment.day)) {
		fail();
	}
}

Moment Parsed(std::string_view text, const vector<FormatItem> &items, std::optional<int32_t> &offset) {
	Reader reader(text);
	Moment moment;
	Fields fields;
	bool is_west = false;
	for (idx_t i = 0; i < items.size(); i++) {
		auto &word = items[i].word;
		if (word.empty()) {
			reader.Skip(items[i].text);
			continue;
		}
		reader.SkipBlanks();
		if (reader.at >= text.size()) {
			break;
		}
		if (word == "MONTH" || word == "MON") {
			moment.month = reader.Name(MONTHS, 12, word == "MON" ? 3 : 9, word) + 1;
		} else if (word == "DAY" || word == "DY") {
			reader.Name(DAYS, 7, word == "DY" ? 3 : 9, word);
		} else if (word == "AM" || word == "PM" || word == "A.M." || word == "P.M.") {
			fields.is_afternoon = std::tolower(text[reader.at]) == 'p';
			fields.has_half = true;
			reader.at += word.size();
		} else if (word == "AD" || word == "BC" || word == "A.D." || word == "B.C.") {
			fields.is_before_christ = std::tolower(text[reader.at]) == 'b';
			reader.at += word.size();
		} else if (word == "TZH" || word == "TZM") {
			// A separator of the template may have taken the sign.
			is_west = is_west || (word == "TZH" && (text[reader.at] == '-' || (reader.at > 0 && text[reader.at - 1] == '-' && items[i - (i > 0)].text != "-")));
			reader.at += text[reader.at] == '-' || text[reader.at] == '+';
			auto value = static_cast<int32_t>(reader.Number(word, 2)) * (word == "TZH" ? 60 : 1);
			offset = offset.value_or(0) + (is_west ? -value : value);
		} else if (IsDigits(word)) {
			// A number goes on to its end where something else than digits follows.
			bool is_last = i + 1 == items.size() || items[i + 1].word.empty() || !IsDigits(items[i + 1].word);
			bool is_year = word == "YYYY" && is_last;
			Take(word, reader, is_year ? 18 : WidthOf(word), moment, fields);
			if (items[i].suffix) {
				reader.at = std::min<idx_t>(reader.at + 2, text.size());
			}
		} else {
			Fail("LBX-0002", "0A000", "formatting field \"" + word + "\" is only supported in to_char");
		}
	}
	Settle(moment, fields, text);
	return moment;
}

} // namespace lbx
