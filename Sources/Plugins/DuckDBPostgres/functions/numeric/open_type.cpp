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

// Times a byte, that byte in all eight places of a word.
static constexpr uint64_t EACH_BYTE = 0x0101010101010101;

// One to eight characters, the first in the lowest byte, with zeros in front of them.
static uint64_t LoadDigits(const char *text, size_t count) {
	auto at = [&](size_t place) { return const_data_ptr_cast(text + place); };
	uint64_t word = count >= 4 ? Load<uint32_t>(at(0)) | uint64_t(Load<uint32_t>(at(count - 4))) << 8 * (count - 4)
	                           : *at(0) | *at(count / 2) << 8 * (count / 2) | *at(count - 1) << 8 * (count - 1);
	return word << 8 * (8 - count) | ('0' * EACH_BYTE >> 8) >> 8 * (count - 1);
}

// Eight characters at a time: the lengths of a column's values vary, so a loop over each would be mispredicted.
bool SmallNumeric::Read(std::string_view text) {
	bool is_negative = !text.empty() && text[0] == '-';
	text.remove_prefix(is_negative);
	if (text.size() > NUMERIC_DIGITS + 2) {
		return false;
	}
	UnsignedWide value = 0;
	int places = -1;
	for (size_t at = 0; at < text.size(); at += 8) {
		auto count = std::min<size_t>(8, text.size() - at);
		auto word = LoadDigits(text.data() + at, count);
		int behind = int(text.size() - at - count);
		// The first point is taken out, and the digits before it move up.
		auto others = word ^ '.' * EACH_BYTE;
		if (auto points = (others - EACH_BYTE) & ~others & 0x80 * EACH_BYTE; points != 0 && places < 0) {
			int point = __builtin_ctzll(points) / 8;
			auto before = (uint64_t(1) << 8 * point) - 1;
			word = (word & before) << 8 | '0' | (word & ~before << 8);
			places = behind + 7 - point;
			count--;
		}
		word ^= '0' * EACH_BYTE;
		if (((word + (0x80 - 10) * EACH_BYTE) | word) & 0x80 * EACH_BYTE) {
			return false;
		}
		word = (word * 10 + (word >> 8)) & 0x00FF00FF00FF00FF;
		word = (word * 100 + (word >> 16)) & 0x0000FFFF0000FFFF;
		word = (word * 10000 + (word >> 32)) & 0xFFFFFFFF;
		auto unit = uint64_t(PowerOfTen(int(count)));
		if (at < 32) {
			value = value * unit + word;
		} else if (__builtin_mul_overflow(value, unit, &value) || __builtin_add_overflow(value, word, &value)) {
			return false;
		}
	}
	scale = std::max(places, 0);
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
	// So many always fit into 64 bits.
	static constexpr int DIGITS_A_WORD = 19;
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
