#include "../rows.hpp"
#include "small_numeric.hpp"

#include "duckdb/common/types/decimal.hpp"

namespace lbx {

using namespace duckdb;

static constexpr auto POWERS_OF_TEN = [] {
	std::array<Wide, NUMERIC_DIGITS + 1> powers{1};
	for (int i = 1; i <= NUMERIC_DIGITS; i++) {
		powers[i] = powers[i - 1] * 10;
	}
	return powers;
}();

Wide PowerOfTen(int exponent) {
	return POWERS_OF_TEN[exponent];
}

int ScaleOf(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL ? DecimalType::GetScale(type) : 0;
}

// The divisor is above 0.
static Wide RoundedQuotient(UnsignedWide value, UnsignedWide divisor, bool is_negative, Rounding rounding) {
	auto quotient = DivideMagnitudes(value, divisor);
	auto rest = value - quotient * divisor;
	if (rounding == Rounding::HALF_AWAY_FROM_ZERO) {
		quotient += rest >= divisor - rest;
	} else {
		quotient += rest != 0 && rounding == (is_negative ? Rounding::DOWN : Rounding::UP);
	}
	return is_negative ? -Wide(quotient) : Wide(quotient);
}

bool TryRound(SmallNumeric &number, int64_t places, Rounding rounding) {
	if (places < 0 || places > SmallNumeric::DIGITS) {
		return false;
	}
	if (places >= number.scale) {
		return number.Raise(int(places));
	}
	auto unit = PowerOfTen(number.scale - int(places));
	number = {RoundedQuotient(Magnitude(number.digits), unit, number.digits < 0, rounding), int(places)};
	return true;
}

bool TryFit(SmallNumeric &number, int precision, int scale) {
	return precision > 0 && TryRound(number, scale) &&
	       (precision > NUMERIC_DIGITS || Magnitude(number.digits) < UnsignedWide(PowerOfTen(precision)));
}

// Scales of PostgreSQL's division: at least 16 significant digits, told in groups of four.

namespace {

struct Weight {
	int weight = 0; // of the first group of four digits
	int first = 0;  // that group
};

// Of a value above 0. 1233 / 4096 is just below log10(2).
int CountDigits(UnsignedWide value) {
	auto high = uint64_t(value >> 64);
	int bits = high ? 128 - __builtin_clzll(high) : 64 - __builtin_clzll(uint64_t(value));
	int guess = bits * 1233 >> 12;
	return guess + (value >= UnsignedWide(PowerOfTen(guess)));
}

// Groups lie around the point.
Weight WeightOf(const SmallNumeric &number) {
	auto value = Magnitude(number.digits);
	if (value == 0) {
		return {};
	}
	int weight = (CountDigits(value) - 1 - number.scale) >> 2;
	int below = 4 * weight + number.scale;
	return {weight, int(below > 0 ? DivideMagnitudes(value, PowerOfTen(below)) : value * PowerOfTen(-below))};
}

int ShownScale(const SmallNumeric &a, const SmallNumeric &b) {
	auto left = WeightOf(a), right = WeightOf(b);
	int weight = left.weight - right.weight - (left.first <= right.first ? 1 : 0);
	return std::max({NUMERIC_SCALE - weight * 4, a.scale, b.scale, 0});
}

// value * 10^raised / divisor, rounded, where the product does not fit: each step takes as many digits as the remainder
// has room for. A divisor that is itself a quotient has twenty places, so this is common.
bool TryLongDivision(UnsignedWide value, int raised, UnsignedWide divisor, Wide &quotient) {
	int step_max = NUMERIC_DIGITS - CountDigits(divisor);
	quotient = value / divisor;
	auto rest = value - quotient * divisor;
	for (int step; raised > 0; raised -= step) {
		step = std::min(raised, step_max);
		if (step <= 0 || quotient < 0 || !TryMultiply(quotient, PowerOfTen(step), quotient)) {
			return false;
		}
		rest *= PowerOfTen(step);
		auto digits = rest / divisor;
		rest -= digits * divisor;
		if (__builtin_add_overflow(quotient, digits, &quotient)) {
			return false;
		}
	}
	return quotient >= 0 && !__builtin_add_overflow(quotient, int(rest >= divisor - rest), &quotient);
}

} // namespace

bool SmallQuotient(SmallNumeric &a, const SmallNumeric &b) {
	if (b.digits == 0) {
		FailDivision();
	}
	int scale = ShownScale(a, b);
	int raised = scale + b.scale - a.scale;
	bool is_negative = (a.digits < 0) != (b.digits < 0);
	Wide digits;
	if (scale > SmallNumeric::DIGITS) {
		return false;
	} else if (raised <= NUMERIC_DIGITS && TryMultiply(a.digits, PowerOfTen(raised), digits)) {
		digits = RoundedQuotient(Magnitude(digits), Magnitude(b.digits), false, Rounding::HALF_AWAY_FROM_ZERO);
	} else if (!TryLongDivision(Magnitude(a.digits), raised, Magnitude(b.digits), digits)) {
		return false;
	}
	a = {is_negative ? -digits : digits, scale};
	return true;
}

idx_t WriteMean(SmallNumeric sum, int64_t count, char *buffer) {
	// The mean of few or of equal values often has no further digits, so zeros stand in for the long division.
	auto size = Magnitude(sum.digits);
	if (count <= 0 || (size | count) >> 32 != 0 || (count > 1 && uint32_t(size) % uint32_t(count) != 0)) {
		return SmallQuotient(sum, {count, 0}) ? sum.Write(buffer) : 0;
	}
	int scale = ShownScale(sum, {count, 0});
	if (scale > SmallNumeric::DIGITS) {
		return 0;
	}
	Wide quotient = count > 1 ? uint32_t(size) / uint32_t(count) : size;
	auto end = buffer + SmallNumeric{sum.digits < 0 ? -quotient : quotient, sum.scale}.Write(buffer);
	if (sum.scale == 0 && scale > 0) {
		*end++ = '.';
	}
	return std::fill_n(end, scale - sum.scale, '0') - buffer;
}

string_t KeepMean(Vector &result, const SmallNumeric &sum, int64_t count) {
	char buffer[48];
	if (auto length = WriteMean(sum, count, buffer)) {
		return KeepBytes(result, std::string_view(buffer, length));
	}
	return Keep(result, OpenOf(sum.digits, sum.scale) / OpenNumeric::Whole(count));
}

} // namespace lbx
