// Arithmetic of numerics that fit into 128 bits. Most also fit into 64, where the processor divides and multiplies in
// one step. A function that returns false has met an overflow, and leaves the work to OpenNumeric.
#pragma once
#include "open_type.hpp"

namespace lbx {

using UnsignedWide = unsigned __int128;

inline UnsignedWide Magnitude(Wide value) {
	return value < 0 ? 0 - UnsignedWide(value) : UnsignedWide(value);
}

inline UnsignedWide DivideMagnitudes(UnsignedWide value, UnsignedWide divisor) {
	if ((value | divisor) >> 32 == 0) {
		return uint32_t(value) / uint32_t(divisor);
	}
	return (value | divisor) >> 64 == 0 ? uint64_t(value) / uint64_t(divisor) : value / divisor;
}

inline bool TryMultiply(Wide a, Wide b, Wide &product) {
	if (a == int64_t(a) && b == int64_t(b)) {
		product = Wide(int64_t(a)) * int64_t(b);
		return true;
	}
	UnsignedWide size;
	if (__builtin_mul_overflow(Magnitude(a), Magnitude(b), &size) || Wide(size) < 0) {
		return false;
	}
	product = (a < 0) != (b < 0) ? -Wide(size) : Wide(size);
	return true;
}

// Gives both the larger scale.
inline bool TryAlign(SmallNumeric &a, SmallNumeric &b) {
	return a.scale == b.scale || (a.scale < b.scale ? a.Raise(b.scale) : b.Raise(a.scale));
}

inline bool TryAdd(SmallNumeric &a, SmallNumeric b) {
	return TryAlign(a, b) && !__builtin_add_overflow(a.digits, b.digits, &a.digits);
}

inline bool TryMultiply(SmallNumeric &a, const SmallNumeric &b) {
	a.scale += b.scale;
	return a.scale <= SmallNumeric::DIGITS && TryMultiply(a.digits, b.digits, a.digits);
}

enum class Rounding { HALF_AWAY_FROM_ZERO, TOWARD_ZERO, DOWN, UP };

// To so many places behind the point. Also false for fewer than none.
bool TryRound(SmallNumeric &number, int64_t places, Rounding rounding = Rounding::HALF_AWAY_FROM_ZERO);
// As numeric(precision, scale) holds it. Also false where it does not.
bool TryFit(SmallNumeric &number, int precision, int scale);
// sum / count, as text.
string_t KeepMean(Vector &result, const SmallNumeric &sum, int64_t count);
// The same into a buffer as for SmallNumeric::Write. Gives the length; 0 where 128 bits do not do.
idx_t WriteMean(SmallNumeric sum, int64_t count, char *buffer);

} // namespace lbx
