#include "open_type.hpp"

#include "duckdb/common/types/decimal.hpp"

namespace lbx {

using namespace duckdb;

Wide PowerOfTen(int exponent) {
	static const auto powers = [] {
		std::array<Wide, NUMERIC_DIGITS + 1> made;
		made[0] = 1;
		for (int i = 1; i <= NUMERIC_DIGITS; i++) {
			made[i] = made[i - 1] * 10;
		}
		return made;
	}();
	return powers[exponent];
}

static Wide Absolute(Wide value) {
	return value < 0 ? -value : value;
}

[[noreturn]] static void FailNumeric() {
	Fail(failures::OUT_OF_RANGE, "22003", "value overflows numeric format");
}

// Halves go away from zero.
static Wide RoundedQuotient(Wide value, Wide divisor) {
	Wide quotient = value / divisor;
	Wide rest = Absolute(value - quotient * divisor);
	return rest < Absolute(divisor) - rest ? quotient : quotient + ((value < 0) == (divisor < 0) ? 1 : -1);
}

Wide Rescaled(Wide value, int from, int to) {
	if (to >= from) {
		if (Absolute(value) >= PowerOfTen(NUMERIC_DIGITS) / PowerOfTen(to - from)) {
			FailNumeric();
		}
		return value * PowerOfTen(to - from);
	}
	return RoundedQuotient(value, PowerOfTen(from - to));
}

int ScaleOf(const LogicalType &type) {
	return type.id() == LogicalTypeId::DECIMAL ? DecimalType::GetScale(type) : 0;
}

// Scales of PostgreSQL's division: at least 16 significant digits, told in groups of four.

namespace {

struct Weight {
	int weight = 0; // of the first group of four digits
	int first = 0;  // that group
};

Weight WeightOf(Wide value, int scale) {
	value = Absolute(value);
	Weight result;
	if (value == 0) {
		return result;
	}
	// Groups lie around the point, so the digits behind it are filled up to whole groups.
	int groups = (scale + 3) / 4;
	while (scale % 4 != 0 && value < PowerOfTen(NUMERIC_DIGITS) / 10) {
		value *= 10;
		scale++;
	}
	result.weight = -groups;
	while (value >= 10000) {
		value /= 10000;
		result.weight++;
	}
	result.first = static_cast<int>(value);
	return result;
}

int ShownScale(const SmallNumeric &a, const SmallNumeric &b) {
	auto left = WeightOf(a.digits, a.scale);
	auto right = WeightOf(b.digits, b.scale);
	int weight = left.weight - right.weight - (left.first <= right.first ? 1 : 0);
	return std::max({NUMERIC_SCALE - weight * 4, a.scale, b.scale, 0});
}

} // namespace

bool SmallQuotient(SmallNumeric &a, const SmallNumeric &b) {
	if (b.digits == 0) {
		FailDivision();
	}
	// Weights are found with up to three digits more.
	if (std::max(Absolute(a.digits), Absolute(b.digits)) >= PowerOfTen(NUMERIC_DIGITS - 3)) {
		return false;
	}
	int scale = ShownScale(a, b);
	int raised = scale + b.scale - a.scale;
	Wide digits = a.digits;
	if (raised < 0 || raised > NUMERIC_DIGITS || __builtin_mul_overflow(digits, PowerOfTen(raised), &digits)) {
		return false;
	}
	a.digits = RoundedQuotient(digits, b.digits);
	a.scale = scale;
	return scale <= SmallNumeric::DIGITS;
}

} // namespace lbx
