// to_char of numbers: 9 and 0 for digits, . D , G for what stands between them, S MI PL SG PR for the sign, FM, TH, V, RN, EEEE.
#include "format.hpp"
#include "../running_call.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct NumberTemplate {
	vector<string> items;
	int whole = 0;         // places before the point
	int fraction = 0;      // behind it
	int shift = 0;         // behind V
	int first_zero = -1;   // the place of the first 0, from the left
	bool has_point = false;
	bool fills = true;
	bool has_sign = false; // S, SG, MI, PL or PR
	bool is_bracketed = false;
	bool is_exponent = false;
	bool is_roman = false;
};

NumberTemplate ReadNumber(std::string_view text) {
	static const char *const words[] = {"EEEE", "FM", "PR", "MI", "PL", "SG", "RN", "TH", "9", "0", ".", "D", ",", "G", "S", "V", "L", "B"};
	NumberTemplate made;
	bool is_shifted = false;
	for (idx_t at = 0; at < text.size();) {
		CheckRunningCall(made.items.size() * sizeof(string));
		string found;
		for (auto word : words) {
			if (StringUtil::Upper(string(text.substr(at, strlen(word)))) == word) {
				found = word;
				break;
			}
		}
		if (found.empty()) {
			if (text[at] == '"') {
				made.items.emplace_back("\"");
				for (at++; at < text.size() && text[at] != '"'; at++) {
					at += text[at] == '\\' && at + 1 < text.size();
					made.items.back() += text[at];
				}
				at++;
			} else {
				at += text.substr(at, 2) == "\\\"";
				made.items.push_back("\"" + string(1, text[at++]));
			}
			continue;
		}
		at += found.size();
		if (found == "9" || found == "0") {
			if (found == "0" && made.first_zero < 0 && !made.has_point) {
				made.first_zero = made.whole;
			}
			(is_shifted ? made.shift : made.has_point ? made.fraction : made.whole)++;
		}
		made.has_point = made.has_point || found == "." || found == "D";
		made.has_sign = made.has_sign || found == "S" || found == "SG" || found == "MI" || found == "PL" || found == "PR";
		made.is_bracketed = made.is_bracketed || found == "PR";
		made.is_exponent = made.is_exponent || found == "EEEE";
		made.is_roman = made.is_roman || found == "RN";
		is_shifted = is_shifted || found == "V";
		if (found == "FM") {
			made.fills = false;
		} else {
			made.items.push_back(found == "TH" ? string(text.substr(at - 2, 2)) : found);
		}
	}
	return made;
}

// Decimal digits rounded to `places` behind the point: "1234", "57".
void Round(string &whole, string &fraction, idx_t places) {
	bool grows = fraction.size() > places && fraction[places] >= '5';
	fraction.resize(places, '0');
	for (idx_t i = places; grows && i-- > 0;) {
		grows = fraction[i] == '9';
		fraction[i] = grows ? '0' : fraction[i] + 1;
	}
	for (idx_t i = whole.size(); grows && i-- > 0;) {
		grows = whole[i] == '9';
		whole[i] = grows ? '0' : whole[i] + 1;
	}
	if (grows) {
		whole.insert(0, "1");
	}
}

string Roman(string whole, bool fills) {
	static const std::pair<int, const char *> letters[] = {{1000, "M"}, {900, "CM"}, {500, "D"}, {400, "CD"}, {100, "C"}, {90, "XC"}, {50, "L"}, {40, "XL"}, {10, "X"}, {9, "IX"}, {5, "V"}, {4, "IV"}, {1, "I"}};
	auto value = whole.size() > 4 ? 0 : std::atoi(whole.c_str());
	if (value < 1 || value > 3999) {
		return string(15, '#');
	}
	string result;
	for (auto &letter : letters) {
		for (; value >= letter.first; value -= letter.first) {
			result += letter.second;
		}
	}
	return fills ? string(15 - std::min<idx_t>(result.size(), 15), ' ') + result : result;
}

string Exponent(const string &whole, const string &fraction, bool is_negative, const NumberTemplate &made) {
	auto digits = whole + fraction;
	if (!std::isdigit(digits[0])) {
		return " " + string(made.whole, '#') + "." + string(made.fraction + 4, '#');
	}
	auto first = digits.find_first_not_of('0');
	auto exponent = first == string::npos ? 0 : static_cast<int>(whole.size()) - 1 - static_cast<int>(first);
	digits.erase(0, std::min(first, digits.size() - 1));
	auto front = digits.substr(0, 1);
	auto rest = digits.substr(1);
	Round(front, rest, made.fraction);
	return (is_negative ? "-" : made.fills ? " " : "") + front + (rest.empty() ? "" : ".") + rest + StringUtil::Format("e%+03d", exponent);
}

const char *Ordinal(const string &whole) {
	bool is_teen = whole.size() > 1 && whole[whole.size() - 2] == '1';
	auto last = whole.empty() ? '0' : whole.back();
	return is_teen ? "th" : last == '1' ? "st" : last == '2' ? "nd" : last == '3' ? "rd" : "th";
}

// Puts the digits into the template's places, from the left.
class NumberWriter {
public:
	NumberWriter(const NumberTemplate &made, string whole_p, string fraction_p, bool is_negative)
	    : made(made), whole(std::move(whole_p)), fraction(std::move(fraction_p)), is_negative(is_negative), is_signed(made.has_sign),
	      opens(made.is_bracketed) {
		int places = made.whole + made.shift;
		bool overflows = static_cast<int>(whole.size()) > places;
		padded = overflows ? string(places, '#') : string(places - whole.size(), ' ') + whole;
		if (overflows) {
			fraction.assign(fraction.size(), '#');
		}
		// What is left of the first 0 or digit is blank; the sign goes right before it.
		auto digit = padded.find_first_not_of(' ');
		first = std::min(digit == string::npos ? places : static_cast<int>(digit), made.first_zero < 0 ? places : made.first_zero);
		if (first == places && made.fraction == 0 && places > 0) {
			first = places - 1;
		}
		if (!made.fills) {
			DropZeros();
			first -= first == places && places > 0 && fraction.empty();
		}
	}

	string Write() {
		for (auto &item : made.items) {
			if (item == "9" || item == "0") {
				Digit();
			} else if (item == "." || item == "D") {
				Begin();
				result += made.fraction > 0 ? "." : "";
				is_behind = true;
			} else if (item == "," || item == "G") {
				result += place > first || is_behind ? "," : Blank();
			} else if (item == "S" && place == 0 && !is_behind) {
				leads = true;
			} else if (item[0] == '"') {
				result += item.substr(1);
			} else if (StringUtil::Upper(item) == "TH") {
				result += is_negative || made.has_point ? "" : item[0] == 'T' ? StringUtil::Upper(Ordinal(whole)) : Ordinal(whole);
			} else {
				Sign(item);
			}
		}
		return result;
	}

private:
	const char *Blank() const {
		return made.fills ? " " : "";
	}

	// FM keeps those of the zeros at the end that the template has as 0.
	void DropZeros() {
		auto kept = fraction.find_last_not_of('0');
		idx_t least = 0;
		idx_t behind_point = 0;
		bool has_passed = false;
		for (auto &item : made.items) {
			has_passed = has_passed || item == "." || item == "D";
			behind_point += has_passed && (item == "9" || item == "0");
			least = has_passed && item == "0" ? behind_point : least;
		}
		fraction.resize(std::min(fraction.size(), std::max<idx_t>(kept == string::npos ? 0 : kept + 1, least)));
	}

	// Before the first digit or the point.
	void Begin() {
		if (!is_signed) {
			result += is_negative ? "-" : Blank();
			is_signed = true;
		}
		if (opens) {
			result += is_negative ? "<" : Blank();
			opens = false;
		}
		if (leads) {
			result += is_negative ? '-' : '+';
			leads = false;
		}
	}

	void Digit() {
		if (is_behind) {
			result += behind < fraction.size() ? string(1, fraction[behind]) : string();
			behind++;
			return;
		}
		if (place < first) {
			result += Blank();
		} else {
			Begin();
			result += padded[place] == ' ' ? '0' : padded[place];
		}
		place++;
	}

	void Sign(const string &item) {
		if (item == "S" || item == "SG") {
			result += is_negative ? "-" : "+";
		} else if (item == "MI") {
			result += is_negative ? "-" : Blank();
		} else if (item == "PL") {
			result += is_negative ? Blank() : "+";
		} else if (item == "PR") {
			result += is_negative ? ">" : Blank();
		} else if (item == "L") {
			result += Blank();
		}
	}

	const NumberTemplate &made;
	const string whole;
	string fraction;
	string padded;
	string result;
	const bool is_negative;
	bool is_signed;
	bool opens;
	bool leads = false; // an S before the digits waits for the first of them
	bool is_behind = false;
	int place = 0;
	int first = 0;
	idx_t behind = 0;
};

} // namespace

string WrittenNumber(string digits, bool is_negative, std::string_view pattern) {
	auto made = ReadNumber(pattern);
	auto point = digits.find('.');
	string whole = digits.substr(0, point);
	string fraction = point == string::npos ? "" : digits.substr(point + 1);
	if (made.is_exponent) {
		return Exponent(whole, fraction, is_negative, made);
	}
	for (int i = 0; i < made.shift; i++) {
		whole += fraction.empty() ? '0' : fraction[0];
		fraction = fraction.empty() ? "" : fraction.substr(1);
	}
	Round(whole, fraction, made.fraction);
	whole.erase(0, std::min(whole.find_first_not_of('0'), whole.size()));
	if (made.is_roman) {
		return Roman(whole, made.fills);
	}
	bool is_zero = whole.empty() && fraction.find_first_not_of('0') == string::npos;
	return NumberWriter(made, whole, fraction, is_negative && !is_zero).Write();
}

} // namespace lbx
