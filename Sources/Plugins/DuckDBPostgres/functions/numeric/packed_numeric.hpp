// Between the operations of one expression, a numeric without a precision is a scaled integer in place of its text:
//
//   byte 0        0x80 + scale; no text begins so
//   bytes 1..11   the digits in two's complement, where they fit, so that DuckDB keeps the value inline
//   bytes 1..16   otherwise
//
// A function or cast with a NumericState reads both forms. It writes the packed one only if its result goes to another
// such call of the same expression, or to a sum. That is decided on the tree that an executor runs, so no plan, stored
// value or client sees a packed value. What needs more than 128 bits, NaN and the infinities stay text.
#pragma once
#include "open_type.hpp"

#include "duckdb/function/cast/default_casts.hpp"

namespace lbx {

struct NumericState final : duckdb::FunctionLocalState {
	bool is_decided = false;
	bool packs = false;
	// Its reader is an aggregate that takes both forms.
	bool may_leave_packed = false;
};

// Gives a function or a cast a NumericState.
ScalarFunction Packing(ScalarFunction function);
duckdb::BoundCastInfo Packing(duckdb::cast_function_t cast, unique_ptr<duckdb::BoundCastData> data = nullptr);

// For the argument of such an aggregate. Does nothing to a function without a NumericState.
void LeavePacked(ScalarFunction &function);
bool ReadsPacked(const AggregateFunction &function);

constexpr uint8_t PACKED_TAG = 0x80;
constexpr uint32_t PACKED_SHORT_BYTES = 12, PACKED_LONG_BYTES = 17;
// In an inline string_t, the length and the tag come first.
constexpr int PACKED_SHORT_SHIFT = 40;
static_assert(sizeof(string_t) == sizeof(Wide) && string_t::INLINE_LENGTH == PACKED_SHORT_BYTES);
static_assert(__BYTE_ORDER__ == __ORDER_LITTLE_ENDIAN__);

// Reads either form. False for what does not fit, or is not finite.
inline bool ReadSmall(const string_t &value, SmallNumeric &number) {
	auto size = value.GetSize();
	uint8_t tag = value.GetPrefix()[0];
	if (tag < PACKED_TAG || tag > PACKED_TAG + SmallNumeric::DIGITS ||
	    (size != PACKED_SHORT_BYTES && size != PACKED_LONG_BYTES)) {
		return number.Read(View(value));
	}
	number.scale = tag - PACKED_TAG;
	if (size == PACKED_SHORT_BYTES) {
		memcpy(&number.digits, &value, sizeof(Wide));
		number.digits >>= PACKED_SHORT_SHIFT;
	} else {
		memcpy(&number.digits, value.GetData() + 1, sizeof(Wide));
	}
	return true;
}

inline OpenNumeric ReadLarge(const string_t &value) {
	SmallNumeric number;
	return ReadSmall(value, number) ? OpenOf(number.digits, number.scale) : Stored(value);
}

// Writes the results of one call, in the form that their reader takes.
class NumericWriter {
public:
	NumericWriter(ExpressionState &state, Vector &result);
	NumericWriter(duckdb::CastParameters &parameters, Vector &result);

	string_t operator()(const OpenNumeric &number) const { return Keep(result, number); }
	[[gnu::always_inline]] string_t operator()(SmallNumeric number) const {
		if (!packs || number.scale > SmallNumeric::DIGITS) {
			return Keep(result, number);
		}
		auto shifted = static_cast<unsigned __int128>(number.digits) << PACKED_SHORT_SHIFT;
		if (Wide(shifted) >> PACKED_SHORT_SHIFT != number.digits) {
			return WriteLong(number);
		}
		shifted |= uint64_t(PACKED_TAG + number.scale) << 32 | PACKED_SHORT_BYTES;
		string_t packed;
		memcpy(static_cast<void *>(&packed), &shifted, sizeof(packed));
		return packed;
	}

private:
	string_t WriteLong(const SmallNumeric &number) const;

	Vector &result;
	bool packs = false;
};

} // namespace lbx
