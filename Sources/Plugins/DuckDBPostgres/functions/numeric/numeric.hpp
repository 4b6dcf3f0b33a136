// Numbers of up to 38 digits, as the engine's DECIMAL holds them. Larger ones, and those with a scale of their own, are in open_type.hpp.
#pragma once
#include "../functions.hpp"

namespace lbx {

using Wide = __int128;

constexpr int NUMERIC_DIGITS = 38;
constexpr int NUMERIC_SCALE = 16; // of results that are not whole

inline Wide ToWide(duckdb::hugeint_t value) {
	return (static_cast<Wide>(value.upper) << 64) | value.lower;
}
inline duckdb::hugeint_t FromWide(Wide value) {
	return duckdb::hugeint_t(static_cast<int64_t>(value >> 64), static_cast<uint64_t>(value));
}

// 10 to the power of 0 to 38.
Wide PowerOfTen(int exponent);
// The scale that a type brings along: 0 for whole numbers.
int ScaleOf(const LogicalType &type);

} // namespace lbx
