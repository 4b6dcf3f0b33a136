// PostgreSQL's numeric with all it can be: up to 131,072 digits before the point and 16,383 behind it, NaN and the infinities, each value with a
// scale of its own. In the engine it is the type OpenType(), whose values are the texts that PostgreSQL writes.
#pragma once
#include "natural.hpp"

#include <optional>

namespace lbx {

struct OpenNumeric {
	enum Kind { FINITE, INFINITE, NOT_A_NUMBER };

	Kind kind = FINITE;
	bool is_negative = false;
	Natural digits;
	int64_t scale = 0; // digits / 10^scale; below 0 only inside a computation

	OpenNumeric() = default;
	OpenNumeric(Natural digits, int64_t scale, bool is_negative = false) : is_negative(is_negative && !digits.IsZero()), digits(std::move(digits)), scale(scale) {}
	static OpenNumeric Whole(int64_t value);
	static OpenNumeric NaN();
	static OpenNumeric Infinity(bool is_negative);
	// What PostgreSQL reads, an exponent and blanks around it included; nothing where that is no number.
	static std::optional<OpenNumeric> Read(std::string_view text);
	// As many digits as a floating number is sure of.
	static OpenNumeric Of(double value, int precision);

	bool IsFinite() const { return kind == FINITE; }
	bool IsZero() const { return kind == FINITE && digits.IsZero(); }
	// -1, 0 or 1; NaN is above all.
	int Sign() const;
	bool IsWhole() const;
	// Fails beyond the limits.
	std::string Text() const;
	double Double() const;
	// The place of the first digit: 0 for 1 to 9, -1 for 0.1.
	int64_t Exponent() const { return digits.Count() - 1 - scale; }

	// Rounds half away from zero; more places are filled with zeros.
	OpenNumeric Rounded(int64_t places) const;
	OpenNumeric Cut(int64_t places) const;
	OpenNumeric Floor() const;
	OpenNumeric Negated() const;
	OpenNumeric WithoutZeros() const;

	static int Compare(const OpenNumeric &a, const OpenNumeric &b);
};

OpenNumeric operator+(const OpenNumeric &a, const OpenNumeric &b);
OpenNumeric operator-(const OpenNumeric &a, const OpenNumeric &b);
OpenNumeric operator*(const OpenNumeric &a, const OpenNumeric &b);
// With PostgreSQL's number of digits: at least 16 that count, and those of both sides behind the point.
OpenNumeric operator/(const OpenNumeric &a, const OpenNumeric &b);
OpenNumeric operator%(const OpenNumeric &a, const OpenNumeric &b);
// a / b with so many digits behind the point, rounded or cut.
OpenNumeric DivideAt(const OpenNumeric &a, const OpenNumeric &b, int64_t places, bool rounds = true);
// div(a, b): without its fraction.
OpenNumeric Quotient(const OpenNumeric &a, const OpenNumeric &b);

OpenNumeric SquareRoot(const OpenNumeric &value);
// Of a number that is not below zero, with so many digits behind the point.
OpenNumeric SquareRootAt(const OpenNumeric &value, int64_t places);
OpenNumeric Exponential(const OpenNumeric &value);
OpenNumeric NaturalLogarithm(const OpenNumeric &value);
OpenNumeric Logarithm(const OpenNumeric &base, const OpenNumeric &value);
OpenNumeric Power(const OpenNumeric &base, const OpenNumeric &exponent);

// Results have 16 digits that count and at most 1,000 behind the point, unless their arguments had more.
constexpr int64_t OPEN_DIGITS = 16;
constexpr int64_t OPEN_SCALE_SHOWN = 1000;
constexpr int64_t OPEN_SCALE_MAX = 16383;
constexpr int64_t OPEN_WHOLE_MAX = 131072;

[[noreturn]] void FailOpenOverflow();
[[noreturn]] void FailOpenText(std::string_view text);

} // namespace lbx
