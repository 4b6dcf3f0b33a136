// Roots, exponentials and logarithms of numeric, with as many digits as PostgreSQL gives. Everything is computed with some digits more than are shown.
#include "open_numeric.hpp"

#include "../functions.hpp"

#include <algorithm>
#include <cmath>

namespace lbx {

static constexpr int64_t GUARD = 12;
static constexpr double LOG10_E = 0.434294481903252;
// Beyond it neither e^x nor its inverse is a numeric.
static constexpr double EXPONENT_MAX = 6000;

static int64_t Shown(int64_t wanted, int64_t least) {
	return std::min(std::max({wanted, least, int64_t(0)}), OPEN_SCALE_SHOWN);
}

OpenNumeric SquareRootAt(const OpenNumeric &value, int64_t scale) {
	// One digit more says how to round.
	auto places = scale + 1;
	auto lifted = 2 * places - value.scale;
	auto number = lifted >= 0 ? value.digits.Raised(lifted) : value.digits.Lowered(-lifted, false);
	return OpenNumeric(number.Root(), places).Rounded(scale);
}

OpenNumeric SquareRoot(const OpenNumeric &value) {
	if (value.kind == OpenNumeric::NOT_A_NUMBER || (value.kind == OpenNumeric::INFINITE && !value.is_negative)) {
		return value;
	}
	if (value.is_negative) {
		Fail(failures::OUT_OF_RANGE, "2201F", "cannot take square root of a negative number");
	}
	auto exponent = value.digits.IsZero() ? 0 : value.Exponent();
	auto weight = exponent >= 0 ? exponent / 4 : -((3 - exponent) / 4);
	return SquareRootAt(value, Shown(OPEN_DIGITS - ((weight + 1) * 2 - 1), value.scale));
}

// 2 atanh(a / b) = ln((b + a) / (b - a))
static OpenNumeric DoubleArea(const OpenNumeric &a, const OpenNumeric &b, int64_t places) {
	auto part = DivideAt(a, b, places);
	auto square = (part * part).Rounded(places);
	auto sum = part;
	for (int64_t i = 3; !part.IsZero(); i += 2) {
		part = (part * square).Rounded(places);
		sum = sum + DivideAt(part, OpenNumeric::Whole(i), places);
	}
	return sum + sum;
}

// ln 10 = 3 ln 2 + ln 1.25
static OpenNumeric LogOfTen(int64_t places) {
	auto two = DoubleArea(OpenNumeric::Whole(1), OpenNumeric::Whole(3), places + 2);
	return (two + two + two + DoubleArea(OpenNumeric::Whole(1), OpenNumeric::Whole(9), places + 2)).Rounded(places);
}

// e^value = 10^n * e^r with r between 0 and ln 10, halved until its series is short.
static OpenNumeric ExponentialAt(const OpenNumeric &value, int64_t places) {
	auto tens = static_cast<int64_t>(std::floor(value.Double() * LOG10_E));
	auto work = std::max<int64_t>(places + tens, 0) + GUARD;
	auto rest = (value - LogOfTen(work + 6) * OpenNumeric::Whole(tens)).Rounded(work);
	static constexpr int HALVES = 8;
	auto small = DivideAt(rest, OpenNumeric::Whole(1 << HALVES), work);
	auto part = OpenNumeric::Whole(1);
	auto sum = part;
	for (int64_t i = 1; !part.IsZero(); i++) {
		part = DivideAt(part * small, OpenNumeric::Whole(i), work);
		sum = sum + part;
	}
	for (int i = 0; i < HALVES; i++) {
		sum = (sum * sum).Rounded(work);
	}
	sum.scale -= tens;
	return sum.Rounded(places);
}

// value = m * 10^n; a floating logarithm of m is good for 15 digits, and what it leaves is near 1.
static OpenNumeric LogarithmAt(const OpenNumeric &value, int64_t places) {
	auto work = places + GUARD;
	auto tens = value.Exponent();
	auto number = value;
	number.scale += tens;
	auto near = OpenNumeric::Of(std::log(number.Double()), 15);
	auto left = (number * ExponentialAt(near.Negated(), work)).Rounded(work);
	auto one = OpenNumeric::Whole(1);
	return (near + DoubleArea(left - one, left + one, work) + LogOfTen(work + 6) * OpenNumeric::Whole(tens)).Rounded(places);
}

OpenNumeric Exponential(const OpenNumeric &value) {
	if (!value.IsFinite()) {
		return value.kind == OpenNumeric::INFINITE && value.is_negative ? OpenNumeric() : value;
	}
	auto number = value.Double();
	auto weight = static_cast<int64_t>(std::min(std::max(number * LOG10_E, -2000.0), 2000.0));
	auto scale = Shown(OPEN_DIGITS - weight, value.scale);
	if (std::abs(number) >= EXPONENT_MAX) {
		if (number > 0) {
			FailOpenOverflow();
		}
		return OpenNumeric().Rounded(scale);
	}
	return ExponentialAt(value, scale);
}

// The place of the first digit of ln(value).
static int64_t LogarithmExponent(const OpenNumeric &value) {
	auto one = OpenNumeric::Whole(1);
	auto number = value.Exponent() < -2 || value.Exponent() > 2 ? 0 : value.Double();
	if (number >= 0.9 && number <= 1.1) {
		auto rest = value - one;
		return rest.IsZero() ? 0 : rest.Exponent();
	}
	auto leading = static_cast<double>(value.digits.Leading(8));
	auto logarithm = std::log(leading) + static_cast<double>(value.Exponent() - 7) * 2.302585092994046;
	return static_cast<int64_t>(std::log10(std::abs(logarithm)));
}

static void RequirePositive(const OpenNumeric &value) {
	if (value.kind != OpenNumeric::NOT_A_NUMBER && value.Sign() <= 0) {
		Fail(failures::OUT_OF_RANGE, "2201E", value.IsZero() ? "cannot take logarithm of zero" : "cannot take logarithm of a negative number");
	}
}

OpenNumeric NaturalLogarithm(const OpenNumeric &value) {
	RequirePositive(value);
	return value.IsFinite() ? LogarithmAt(value, Shown(OPEN_DIGITS - LogarithmExponent(value), value.scale)) : value;
}

OpenNumeric Logarithm(const OpenNumeric &base, const OpenNumeric &value) {
	if (base.kind == OpenNumeric::NOT_A_NUMBER || value.kind == OpenNumeric::NOT_A_NUMBER) {
		return OpenNumeric::NaN();
	}
	RequirePositive(base);
	RequirePositive(value);
	if (!base.IsFinite() || !value.IsFinite()) {
		return base.IsFinite() ? value : value.IsFinite() ? OpenNumeric() : OpenNumeric::NaN();
	}
	auto exponents = std::make_pair(LogarithmExponent(base), LogarithmExponent(value));
	auto scale = Shown(OPEN_DIGITS - (exponents.second - exponents.first), std::max(base.scale, value.scale));
	auto digits = scale + exponents.second - exponents.first + GUARD;
	auto divisor = LogarithmAt(base, std::max<int64_t>(digits - exponents.first, 0));
	if (divisor.IsZero()) {
		FailDivision();
	}
	return DivideAt(LogarithmAt(value, std::max<int64_t>(digits - exponents.second, 0)), divisor, scale);
}

// The first `count` digits; the scale may become negative.
static OpenNumeric Leading(OpenNumeric value, int64_t count) {
	auto over = value.digits.Count() - count;
	if (over > 0) {
		value.digits = value.digits.Lowered(over, true);
		value.scale -= over;
	}
	return value;
}

static OpenNumeric WholePower(const OpenNumeric &base, int64_t exponent) {
	auto scale = Shown(OPEN_DIGITS, base.scale);
	if (exponent == 0) {
		return OpenNumeric::Whole(1).Rounded(scale);
	}
	if (base.IsZero()) {
		if (exponent < 0) {
			FailDivision();
		}
		return OpenNumeric().Rounded(scale);
	}
	auto size = static_cast<double>(exponent) * (std::log10(static_cast<double>(base.digits.Leading(16))) + static_cast<double>(base.Exponent() - 15));
	if (size > OPEN_WHOLE_MAX) {
		FailOpenOverflow();
	}
	if (size + 1 < -scale) {
		return OpenNumeric().Rounded(scale);
	}
	auto count = 1 + scale + static_cast<int64_t>(size) + static_cast<int64_t>(std::log(std::abs(static_cast<double>(exponent)))) + GUARD;
	auto factor = Leading(base, count);
	auto result = OpenNumeric::Whole(1);
	for (auto left = std::abs(exponent); left > 0; left /= 2) {
		if (left % 2 == 1) {
			result = Leading(OpenNumeric(result.digits * factor.digits, result.scale + factor.scale, result.is_negative != factor.is_negative), count);
		}
		if (left > 1) {
			factor = Leading(OpenNumeric(factor.digits * factor.digits, 2 * factor.scale), count);
		}
	}
	return exponent < 0 ? DivideAt(OpenNumeric::Whole(1), result, scale) : result.Rounded(scale);
}

// One side is not finite.
static OpenNumeric UnusualPower(const OpenNumeric &base, const OpenNumeric &exponent) {
	auto one = OpenNumeric::Whole(1);
	if (exponent.IsZero() || (base.IsFinite() && OpenNumeric::Compare(base, one) == 0)) {
		return one;
	}
	if (base.kind == OpenNumeric::NOT_A_NUMBER || exponent.kind == OpenNumeric::NOT_A_NUMBER) {
		return OpenNumeric::NaN();
	}
	if (!exponent.IsFinite()) {
		if (base.IsZero() && exponent.is_negative) {
			Fail(failures::OUT_OF_RANGE, "2201F", "zero raised to a negative power is undefined");
		}
		auto size = base;
		size.is_negative = false;
		auto order = OpenNumeric::Compare(size, one);
		return order == 0 ? one : (order > 0) != exponent.is_negative ? OpenNumeric::Infinity(false) : OpenNumeric();
	}
	if (base.is_negative && !exponent.IsWhole()) {
		Fail(failures::OUT_OF_RANGE, "2201F", "a negative number raised to a non-integer power yields a complex result");
	}
	if (exponent.is_negative) {
		return OpenNumeric();
	}
	if (!base.is_negative) {
		return base;
	}
	return OpenNumeric::Infinity(exponent.Cut(0).digits.IsOdd());
}

OpenNumeric Power(const OpenNumeric &base, const OpenNumeric &exponent) {
	if (!base.IsFinite() || !exponent.IsFinite()) {
		return UnusualPower(base, exponent);
	}
	if (base.IsZero() && exponent.Sign() < 0) {
		Fail(failures::OUT_OF_RANGE, "2201F", "zero raised to a negative power is undefined");
	}
	bool is_whole = exponent.IsWhole();
	if (base.is_negative && !is_whole) {
		Fail(failures::OUT_OF_RANGE, "2201F", "a negative number raised to a non-integer power yields a complex result");
	}
	if (is_whole && exponent.Double() >= INT32_MIN && exponent.Double() <= INT32_MAX) {
		return WholePower(base, static_cast<int64_t>(exponent.Double()));
	}
	if (base.IsZero()) {
		return OpenNumeric().Rounded(OPEN_DIGITS);
	}
	auto size = base;
	size.is_negative = false;
	auto first = LogarithmExponent(size);
	auto near = (LogarithmAt(size, std::max<int64_t>(OPEN_DIGITS - first, 0)) * exponent).Double();
	if (std::abs(near) >= EXPONENT_MAX) {
		if (near > 0) {
			FailOpenOverflow();
		}
		return OpenNumeric().Rounded(OPEN_SCALE_SHOWN);
	}
	auto weight = static_cast<int64_t>(near * LOG10_E);
	auto scale = Shown(OPEN_DIGITS - weight, std::max(base.scale, exponent.scale));
	auto digits = std::max<int64_t>(scale + weight, 0) + std::max<int64_t>(exponent.Exponent(), 0) + GUARD;
	auto result = ExponentialAt(LogarithmAt(size, digits) * exponent, scale);
	return base.is_negative && exponent.Cut(0).digits.IsOdd() ? result.Negated() : result;
}

} // namespace lbx
