// Bit strings: casts to bit(n), and the functions that PostgreSQL has of them as of texts. They are computed on their digits.
#include "bytes.hpp"

#include "duckdb/common/types/bit.hpp"

#include <bitset>

namespace lbx {

using namespace duckdb;

namespace {

string DigitsIn(const Row &row, idx_t column) {
	return Bit::ToString(row.Get<string_t>(column));
}

string BitsOf(const string &digits) {
	if (digits.empty()) {
		Fail("LBX-0002", "0A000", "a bit string has at least one bit\nUse NULL for none.");
	}
	return Bit::ToBit(string_t(digits));
}

// '101', 'b101' or 'xff'
string DigitsOfText(std::string_view text) {
	auto radix = text.empty() ? '0' : StringUtil::CharacterToLower(text[0]);
	if (radix != 'x') {
		return string(text.substr(radix == 'b'));
	}
	string digits;
	for (auto letter : text.substr(1)) {
		if (!StringUtil::CharacterIsHex(letter)) {
			Fail(failures::INVALID_VALUE, "22P02", "\"" + string(1, letter) + "\" is not a valid hexadecimal digit");
		}
		digits += std::bitset<4>(StringUtil::GetHexValue(letter)).to_string();
	}
	return digits;
}

idx_t WidthIn(const Row &row) {
	auto width = row.Get<int32_t>(1);
	if (width < 1 || width > 1 << 24) {
		Fail(failures::INVALID_OPTION, "22023", "length for type bit must be between 1 and 16777216");
	}
	return width;
}

// Cut or filled on the right.
string FittedBits(string digits, const Row &row) {
	digits.resize(WidthIn(row), '0');
	return BitsOf(digits);
}

// ('x' || md5(…))::bit(64) is how a hash becomes a number, once for each row: whole bytes need no digits.
string BitsOfText(const Row &row) {
	auto text = row.Text(0);
	idx_t width = std::max(row.Get<int32_t>(1), 0);
	auto is_hexadecimal = [](char digit) { return (uint8_t(digit - '0') < 10) | (uint8_t((digit | 0x20) - 'a') < 6); };
	if (width == 0 || width % 8 != 0 || text.size() <= width / 4 || text[0] != 'x' ||
	    idx_t(std::count_if(text.begin(), text.end(), is_hexadecimal)) != text.size() - 1) {
		return FittedBits(DigitsOfText(text), row);
	}
	auto value = [](char digit) { return (digit & 15) + (digit >> 6) * 9; };
	// The first byte counts the bits of padding.
	string bits(1 + WidthIn(row) / 8, 0);
	for (idx_t i = 1; i < bits.size(); i++) {
		bits[i] = char(value(text[2 * i - 1]) << 4 | value(text[2 * i]));
	}
	return bits;
}

// A number gives its lowest bits, and its sign to those in front.
string LowestBits(const Row &row) {
	auto number = row.Get<int64_t>(0);
	auto width = WidthIn(row);
	auto digits = string(width, number < 0 ? '1' : '0') + std::bitset<64>(number).to_string();
	return BitsOf(digits.substr(digits.size() - width));
}

} // namespace

void AddBits(Functions &functions) {
	const LogicalType bit = LogicalType::BIT;
	functions.Add(Each("lbx_fitted_bits", {bit, INT4}, bit, [](const Row &row) { return FittedBits(DigitsIn(row, 0), row); }));
	functions.Add(Each("lbx_fitted_bits", {TEXT, INT4}, bit, BitsOfText));
	functions.Add(Each("lbx_fitted_bits", {INT8, INT4}, bit, LowestBits));
	functions.Add(Each("position", {bit, bit}, INT4, [](const Row &row) { return static_cast<int32_t>(DigitsIn(row, 0).find(DigitsIn(row, 1)) + 1); }));
	functions.Add(Each("substring", {bit, INT8}, bit, [](const Row &row) { return BitsOf(Section(DigitsIn(row, 0), CountIn(row, 1))); }));
	functions.Add(Each("substring", {bit, INT8, INT8}, bit, [](const Row &row) { return BitsOf(Section(DigitsIn(row, 0), CountIn(row, 1), CountIn(row, 2))); }));
	auto overlaid = [](const Row &row) { return BitsOf(Overlaid(DigitsIn(row, 0), DigitsIn(row, 1), row)); };
	functions.Add(Each("overlay", {bit, bit, INT8}, bit, overlaid));
	functions.Add(Each("overlay", {bit, bit, INT8, INT8}, bit, overlaid));
}

} // namespace lbx
