#include "../rows.hpp"
#include "small_numeric.hpp"

namespace lbx {

using namespace duckdb;

LogicalType OpenType() {
	return Aliased(LogicalTypeId::BLOB, OPEN_TYPE);
}

bool IsOpen(const LogicalType &type) {
	return type.id() == LogicalTypeId::BLOB && type.HasAlias() && type.GetAlias() == OPEN_TYPE;
}

// 1. Small numbers

// So many digits always fit into 64 bits.
static constexpr int DIGITS_A_WORD = 19;

bool SmallNumeric::Read(std::string_view text) {
	bool is_negative = !text.empty() && text[0] == '-';
	text.remove_prefix(is_negative);
	if (text.size() > NUMERIC_DIGITS + 2) {
		return false;
	}
	UnsignedWide value = 0;
	auto point = text.size();
	for (size_t at = 0; at < text.size();) {
		uint64_t part = 0;
		auto begin = at, end = std::min<size_t>(text.size(), at + DIGITS_A_WORD);
		for (; at < end; at++) {
			if (uint8_t digit = text[at] - '0'; digit <= 9) {
				part = part * 10 + digit;
			} else if (text[at] == '.' && point == text.size()) {
				point = at;
			} else {
				return false;
			}
		}
		UnsignedWide unit = PowerOfTen(int(end - begin) - (point >= begin && point < end));
		if (begin == 0) {
			value = part;
		} else if (__builtin_mul_overflow(value, unit, &value) || __builtin_add_overflow(value, part, &value)) {
			return false;
		}
	}
	scale = point < text.size() ? int(text.size() - point - 1) : 0;
	digits = is_negative ? 0 - value : value;
	return Wide(value) >= 0 && scale <= DIGITS;
}

bool SmallNumeric::Raise(int to) {
	if (to == scale) {
		return true;
	}
	if (to - scale > DIGITS || !TryMultiply(digits, PowerOfTen(to - scale), digits)) {
		return false;
	}
	scale = to;
	return true;
}

// Writes the digits of a word so that they end at `end`, two at a time. Returns their beginning.
static char *WriteBackwards(uint64_t word, char *end) {
	static constexpr auto PAIRS = [] {
		std::array<char, 200> pairs{};
		for (int i = 0; i < 100; i++) {
			pairs[2 * i] = char('0' + i / 10);
			pairs[2 * i + 1] = char('0' + i % 10);
		}
		return pairs;
	}();
	for (; word >= 10; word /= 100) {
		memcpy(end -= 2, &PAIRS[word % 100 * 2], 2);
	}
	if (word > 0) {
		*--end = char('0' + word);
	}
	return end;
}

idx_t SmallNumeric::Write(char *buffer) const {
	char plain[48];
	memset(plain, '0', sizeof(plain));
	auto end = std::end(plain), point = end - scale, first = end;
	auto rest = Magnitude(digits);
	if (rest >> 64 != 0) {
		auto above = rest / PowerOfTen(DIGITS_A_WORD);
		WriteBackwards(uint64_t(rest - above * PowerOfTen(DIGITS_A_WORD)), end);
		first -= DIGITS_A_WORD;
		rest = above;
	}
	first = std::min(WriteBackwards(uint64_t(rest), first), point - 1);
	auto out = buffer;
	*out = '-';
	out = std::copy(first, point, out + (digits < 0));
	if (scale > 0) {
		*out++ = '.';
		out = std::copy(point, end, out);
	}
	return out - buffer;
}

// 2. Values

OpenNumeric Stored(const string_t &text) {
	auto value = OpenNumeric::Read(View(text));
	if (!value) {
		FailOpenText(View(text));
	}
	return std::move(*value);
}

string_t Keep(Vector &result, const OpenNumeric &value) {
	return StringVector::AddStringOrBlob(result, value.Text());
}

string_t Keep(Vector &result, const SmallNumeric &value) {
	char buffer[48];
	return KeepBytes(result, std::string_view(buffer, value.Write(buffer)));
}

OpenNumeric OpenOf(Wide value, int scale) {
	return OpenNumeric(Natural(Magnitude(value)), scale, value < 0);
}

int CompareOpen(const string_t &a, const string_t &b) {
	SmallNumeric left;
	SmallNumeric right;
	if (left.Read(View(a)) && right.Read(View(b)) && TryAlign(left, right)) {
		return left.digits < right.digits ? -1 : left.digits > right.digits;
	}
	return OpenNumeric::Compare(Stored(a), Stored(b));
}

} // namespace lbx
