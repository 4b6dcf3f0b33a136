#include "open_numeric.hpp"

#include "../functions.hpp"

#include <algorithm>
#include <cmath>

namespace lbx {

void FailOpenOverflow() {
	Fail(failures::OUT_OF_RANGE, "22003", "value overflows numeric format\nA numeric has up to 131072 digits before the point and 16383 behind it.");
}

void FailOpenText(std::string_view text) {
	Fail(failures::INVALID_VALUE, "22P02", "invalid input syntax for type numeric: \"" + string(text) + "\"");
}

// 1. Texts

OpenNumeric OpenNumeric::Whole(int64_t value) {
	auto magnitude = value < 0 ? 0 - static_cast<uint64_t>(value) : static_cast<uint64_t>(value);
	return OpenNumeric(Natural(magnitude), 0, value < 0);
}

OpenNumeric OpenNumeric::NaN() {
	OpenNumeric result;
	result.kind = NOT_A_NUMBER;
	return result;
}

OpenNumeric OpenNumeric::Infinity(bool is_negative) {
	OpenNumeric result;
	result.kind = INFINITE;
	result.is_negative = is_negative;
	return result;
}

static bool IsDigit(char letter) {
	return letter >= '0' && letter <= '9';
}

static std::string_view WithoutBlanks(std::string_view text) {
	auto is_blank = [](char letter) { return std::isspace(static_cast<unsigned char>(letter)) != 0; };
	while (!text.empty() && is_blank(text.front())) {
		text.remove_prefix(1);
	}
	while (!text.empty() && is_blank(text.back())) {
		text.remove_suffix(1);
	}
	return text;
}

static std::optional<OpenNumeric> ReadWord(std::string_view text, bool is_signed, bool is_negative) {
	auto word = duckdb::StringUtil::Lower(string(text));
	if (word == "nan" && !is_signed) {
		return OpenNumeric::NaN();
	}
	return word == "infinity" || word == "inf" ? std::optional<OpenNumeric>(OpenNumeric::Infinity(is_negative)) : std::nullopt;
}

std::optional<OpenNumeric> OpenNumeric::Read(std::string_view given) {
	auto text = WithoutBlanks(given);
	bool is_signed = !text.empty() && (text[0] == '-' || text[0] == '+');
	bool is_negative = is_signed && text[0] == '-';
	text.remove_prefix(is_signed);
	if (!text.empty() && std::isalpha(static_cast<unsigned char>(text[0]))) {
		return ReadWord(text, is_signed, is_negative);
	}
	string digits;
	int64_t scale = 0;
	bool has_point = false;
	size_t at = 0;
	for (; at < text.size() && (IsDigit(text[at]) || (text[at] == '.' && !has_point)); at++) {
		if (text[at] == '.') {
			has_point = true;
		} else {
			digits += text[at];
			scale += has_point;
		}
	}
	int64_t exponent = 0;
	if (!digits.empty() && at < text.size() && (text[at] == 'e' || text[at] == 'E')) {
		at++;
		bool is_small = at < text.size() && text[at] == '-';
		at += at < text.size() && (text[at] == '-' || text[at] == '+');
		if (at == text.size()) {
			return std::nullopt;
		}
		for (; at < text.size() && IsDigit(text[at]); at++) {
			exponent = std::min<int64_t>(exponent * 10 + (text[at] - '0'), INT32_MAX);
		}
		exponent = is_small ? -exponent : exponent;
	}
	if (digits.empty() || at != text.size()) {
		return std::nullopt;
	}
	auto number = Natural::Read(digits);
	scale -= exponent;
	if (scale > OPEN_SCALE_MAX || (!number.IsZero() && number.Count() - scale > OPEN_WHOLE_MAX)) {
		FailOpenOverflow();
	}
	if (scale < 0) {
		number = number.Raised(-scale);
		scale = 0;
	}
	return OpenNumeric(std::move(number), scale, is_negative);
}

OpenNumeric OpenNumeric::Of(double value, int precision) {
	if (!std::isfinite(value)) {
		return std::isnan(value) ? NaN() : Infinity(value < 0);
	}
	char text[64];
	snprintf(text, sizeof(text), "%.*g", precision, value);
	return *Read(text);
}

string OpenNumeric::Text() const {
	if (kind != FINITE) {
		return kind == NOT_A_NUMBER ? "NaN" : is_negative ? "-Infinity" : "Infinity";
	}
	if (scale > OPEN_SCALE_MAX || (!digits.IsZero() && Exponent() >= OPEN_WHOLE_MAX)) {
		FailOpenOverflow();
	}
	auto text = digits.Text();
	if (scale > 0) {
		if (static_cast<int64_t>(text.size()) <= scale) {
			text.insert(0, scale + 1 - text.size(), '0');
		}
		text.insert(text.size() - scale, 1, '.');
	}
	return is_negative ? "-" + text : text;
}

double OpenNumeric::Double() const {
	if (kind != FINITE) {
		return kind == NOT_A_NUMBER ? std::nan("") : is_negative ? -HUGE_VAL : HUGE_VAL;
	}
	if (digits.IsZero()) {
		return 0;
	}
	// The exponent is told apart: a text of all the digits would be long. The middle of two doubles has at most 768.
	auto shown = digits.Count() > 800 ? digits.Lowered(digits.Count() - 800, false) : digits;
	auto text = (is_negative ? "-" : "") + shown.Text() + "e" + std::to_string(Exponent() + 1 - shown.Count());
	return std::strtod(text.c_str(), nullptr);
}

// 2. Parts

int OpenNumeric::Sign() const {
	return IsZero() ? 0 : is_negative ? -1 : 1;
}

bool OpenNumeric::IsWhole() const {
	return kind == FINITE && (digits.IsZero() || digits.TrailingZeros() >= scale);
}

OpenNumeric OpenNumeric::Rounded(int64_t places) const {
	if (kind != FINITE) {
		return *this;
	}
	auto number = places >= scale ? digits.Raised(places - scale) : digits.Lowered(scale - places, true);
	return places >= 0 ? OpenNumeric(std::move(number), places, is_negative) : OpenNumeric(number.Raised(-places), 0, is_negative);
}

OpenNumeric OpenNumeric::Cut(int64_t places) const {
	if (kind != FINITE || places >= scale) {
		return Rounded(places);
	}
	auto number = digits.Lowered(scale - places, false);
	return places >= 0 ? OpenNumeric(std::move(number), places, is_negative) : OpenNumeric(number.Raised(-places), 0, is_negative);
}

OpenNumeric OpenNumeric::Floor() const {
	auto whole = Cut(0);
	return is_negative && kind == FINITE && !IsWhole() ? whole - Whole(1) : whole;
}

OpenNumeric OpenNumeric::Negated() const {
	auto result = *this;
	result.is_negative = !is_negative && !IsZero() && kind != NOT_A_NUMBER;
	return result;
}

OpenNumeric OpenNumeric::WithoutZeros() const {
	if (kind != FINITE) {
		return *this;
	}
	return Cut(digits.IsZero() ? 0 : std::max<int64_t>(scale - digits.TrailingZeros(), 0));
}

// 3. Arithmetic

static int RankOf(const OpenNumeric &value) {
	return value.kind == OpenNumeric::NOT_A_NUMBER ? 2 : value.kind == OpenNumeric::INFINITE ? (value.is_negative ? -1 : 1) : 0;
}

static void Align(const OpenNumeric &a, const OpenNumeric &b, Natural &left, Natural &right) {
	auto scale = std::max(a.scale, b.scale);
	left = a.digits.Raised(scale - a.scale);
	right = b.digits.Raised(scale - b.scale);
}

int OpenNumeric::Compare(const OpenNumeric &a, const OpenNumeric &b) {
	if (!a.IsFinite() || !b.IsFinite()) {
		return RankOf(a) - RankOf(b);
	}
	if (a.Sign() != b.Sign()) {
		return a.Sign() - b.Sign();
	}
	int sign = a.Sign();
	if (sign == 0) {
		return 0;
	}
	if (a.Exponent() != b.Exponent()) {
		return a.Exponent() < b.Exponent() ? -sign : sign;
	}
	Natural left;
	Natural right;
	Align(a, b, left, right);
	return sign * Natural::Compare(left, right);
}

OpenNumeric operator+(const OpenNumeric &a, const OpenNumeric &b) {
	if (!a.IsFinite() || !b.IsFinite()) {
		bool is_nothing = a.kind == OpenNumeric::NOT_A_NUMBER || b.kind == OpenNumeric::NOT_A_NUMBER || (a.kind == b.kind && a.is_negative != b.is_negative);
		return is_nothing ? OpenNumeric::NaN() : a.IsFinite() ? b : a;
	}
	Natural left;
	Natural right;
	Align(a, b, left, right);
	auto scale = std::max(a.scale, b.scale);
	if (a.is_negative == b.is_negative) {
		return OpenNumeric(left + right, scale, a.is_negative);
	}
	bool is_left = Natural::Compare(left, right) >= 0;
	return OpenNumeric(is_left ? left - right : right - left, scale, is_left ? a.is_negative : b.is_negative);
}

OpenNumeric operator-(const OpenNumeric &a, const OpenNumeric &b) {
	return a + b.Negated();
}

OpenNumeric operator*(const OpenNumeric &a, const OpenNumeric &b) {
	if (!a.IsFinite() || !b.IsFinite()) {
		bool is_nothing = a.kind == OpenNumeric::NOT_A_NUMBER || b.kind == OpenNumeric::NOT_A_NUMBER || a.IsZero() || b.IsZero();
		return is_nothing ? OpenNumeric::NaN() : OpenNumeric::Infinity(a.is_negative != b.is_negative);
	}
	OpenNumeric result(a.digits * b.digits, a.scale + b.scale, a.is_negative != b.is_negative);
	return result.scale > OPEN_SCALE_MAX ? result.Rounded(OPEN_SCALE_MAX) : result;
}

// What division does with values that are not finite; nothing where both are.
static std::optional<OpenNumeric> Unusual(const OpenNumeric &a, const OpenNumeric &b) {
	if (a.kind == OpenNumeric::NOT_A_NUMBER || b.kind == OpenNumeric::NOT_A_NUMBER) {
		return OpenNumeric::NaN();
	}
	if (b.IsZero()) {
		FailDivision();
	}
	if (!a.IsFinite()) {
		return b.IsFinite() ? OpenNumeric::Infinity(a.is_negative != b.is_negative) : OpenNumeric::NaN();
	}
	return b.IsFinite() ? std::nullopt : std::optional<OpenNumeric>(OpenNumeric());
}

OpenNumeric DivideAt(const OpenNumeric &a, const OpenNumeric &b, int64_t places, bool rounds) {
	auto raised = places + b.scale - a.scale;
	Natural rest;
	auto divisor = raised < 0 ? b.digits.Raised(-raised) : b.digits;
	auto quotient = Natural::Divide(raised > 0 ? a.digits.Raised(raised) : a.digits, divisor, rest);
	if (rounds && Natural::Compare(rest + rest, divisor) >= 0) {
		quotient = quotient + Natural(1);
	}
	return OpenNumeric(std::move(quotient), places, a.is_negative != b.is_negative);
}

// PostgreSQL tells the size of a number by its groups of four digits, which lie around the point.
static void GroupOf(const OpenNumeric &value, int64_t &weight, uint64_t &first) {
	weight = 0;
	first = 0;
	if (!value.digits.IsZero()) {
		auto exponent = value.Exponent();
		weight = exponent >= 0 ? exponent / 4 : -((3 - exponent) / 4);
		first = value.digits.Leading(static_cast<int>(exponent - 4 * weight + 1));
	}
}

OpenNumeric operator/(const OpenNumeric &a, const OpenNumeric &b) {
	if (auto known = Unusual(a, b)) {
		return *known;
	}
	int64_t weights[2];
	uint64_t firsts[2];
	GroupOf(a, weights[0], firsts[0]);
	GroupOf(b, weights[1], firsts[1]);
	auto weight = weights[0] - weights[1] - (firsts[0] <= firsts[1] ? 1 : 0);
	auto scale = std::min(std::max({OPEN_DIGITS - weight * 4, a.scale, b.scale, int64_t(0)}), OPEN_SCALE_SHOWN);
	return DivideAt(a, b, scale);
}

OpenNumeric Quotient(const OpenNumeric &a, const OpenNumeric &b) {
	auto known = Unusual(a, b);
	return known ? *known : DivideAt(a, b, 0, false);
}

OpenNumeric operator%(const OpenNumeric &a, const OpenNumeric &b) {
	if (auto known = Unusual(a, b)) {
		// What infinity leaves over is nothing known; a number is less than it.
		return a.IsFinite() && known->IsFinite() ? a : OpenNumeric::NaN();
	}
	Natural left;
	Natural right;
	Align(a, b, left, right);
	Natural rest;
	Natural::Divide(left, right, rest);
	return OpenNumeric(std::move(rest), std::max(a.scale, b.scale), a.is_negative);
}

} // namespace lbx
