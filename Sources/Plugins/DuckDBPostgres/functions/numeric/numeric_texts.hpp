// The texts of one vector's sums or means. A mean has at least 16 digits, so it is never inline, and with a group for
// nearly each row a call of the vector's heap for each costs more than its division.
#pragma once
#include "small_numeric.hpp"

namespace lbx {

class NumericTexts {
public:
	NumericTexts(Vector &result, idx_t count) : result(result), texts_left(count) {}

	string_t Keep(const OpenNumeric &value) { return lbx::Keep(result, value); }

	string_t Keep(const SmallNumeric &value) {
		auto text = Room();
		return Take(text, value.Write(text));
	}

	string_t KeepMean(const SmallNumeric &sum, int64_t count) {
		auto text = Room();
		auto length = WriteMean(sum, count, text);
		return length > 0 ? Take(text, length) : lbx::KeepMean(result, sum, count);
	}

private:
	// What SmallNumeric::Write may need, and the length of most means.
	static constexpr idx_t TEXT_BYTES_MAX = 48, USUAL_BYTES = 20, BLOCK_BYTES_MAX = 4096;

	char *Room() {
		if (idx_t(end - next) < TEXT_BYTES_MAX) {
			auto bytes = std::min(TEXT_BYTES_MAX + USUAL_BYTES * (texts_left - 1), BLOCK_BYTES_MAX);
			next = duckdb::StringVector::EmptyString(result, bytes).GetPointer();
			end = next + bytes;
		}
		texts_left--;
		return next;
	}

	string_t Take(const char *text, idx_t length) {
		next += length > string_t::INLINE_LENGTH ? length : 0;
		return string_t(text, uint32_t(length));
	}

	Vector &result;
	idx_t texts_left;
	char *next = nullptr, *end = nullptr;
};

} // namespace lbx
