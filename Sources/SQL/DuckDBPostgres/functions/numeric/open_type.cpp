#include "open_type.hpp"

namespace lbx {

using namespace duckdb;

LogicalType OpenType() {
	return Aliased(LogicalTypeId::BLOB, OPEN_TYPE);
}

bool IsOpen(const LogicalType &type) {
	return type.id() == LogicalTypeId::BLOB && type.HasAlias() && type.GetAlias() == OPEN_TYPE;
}

// 1. Small numbers

bool SmallNumeric::Read(std::string_view text) {
	bool is_negative = !text.empty() && text[0] == '-';
	text.remove_prefix(is_negative);
	if (text.size() > DIGITS + 1) {
		return false;
	}
	digits = 0;
	scale = 0;
	// Eighteen digits at a time fit into a word.
	uint64_t part = 0;
	int count = 0;
	bool has_point = false;
	for (auto letter : text) {
		if (letter == '.' && !has_point) {
			has_point = true;
			continue;
		}
		if (letter < '0' || letter > '9') {
			return false;
		}
		part = part * 10 + static_cast<uint64_t>(letter - '0');
		scale += has_point;
		if (++count == 18) {
			digits = digits * PowerOfTen(18) + part;
			part = 0;
			count = 0;
		}
	}
	digits = digits == 0 ? Wide(part) : digits * PowerOfTen(count) + part;
	digits = is_negative ? -digits : digits;
	return true;
}

bool SmallNumeric::Raise(int to) {
	if (to == scale) {
		return true;
	}
	if (to - scale > DIGITS || __builtin_mul_overflow(digits, PowerOfTen(to - scale), &digits)) {
		return false;
	}
	scale = to;
	return true;
}

idx_t SmallNumeric::Write(char *buffer) const {
	auto rest = digits < 0 ? 0 - static_cast<unsigned __int128>(digits) : static_cast<unsigned __int128>(digits);
	// From the last digit on.
	char plain[48];
	int length = 0;
	while (rest > 0) {
		static constexpr uint64_t WORD = 1000000000000000000ULL;
		auto above = rest < WORD ? 0 : rest / WORD;
		auto part = static_cast<uint64_t>(rest - above * WORD);
		rest = above;
		for (int i = 0; i < 18 && (part > 0 || rest > 0); i++, part /= 10) {
			plain[length++] = static_cast<char>('0' + part % 10);
		}
	}
	while (length <= scale) {
		plain[length++] = '0';
	}
	idx_t size = 0;
	if (digits < 0) {
		buffer[size++] = '-';
	}
	for (int i = length - 1; i >= 0; i--) {
		buffer[size++] = plain[i];
		if (i == scale && scale > 0) {
			buffer[size++] = '.';
		}
	}
	return size;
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
	return StringVector::AddStringOrBlob(result, buffer, value.Write(buffer));
}

OpenNumeric OpenOf(Wide value, int scale) {
	auto magnitude = value < 0 ? 0 - static_cast<unsigned __int128>(value) : static_cast<unsigned __int128>(value);
	return OpenNumeric(Natural(magnitude), scale, value < 0);
}

int CompareOpen(const string_t &a, const string_t &b) {
	SmallNumeric left;
	SmallNumeric right;
	if (left.Read(View(a)) && right.Read(View(b))) {
		auto scale = std::max(left.scale, right.scale);
		if (left.Raise(scale) && right.Raise(scale)) {
			return left.digits < right.digits ? -1 : left.digits > right.digits;
		}
	}
	return OpenNumeric::Compare(Stored(a), Stored(b));
}

} // namespace lbx
