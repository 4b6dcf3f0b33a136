// Unicode's normal forms, and unistr().
#include "../json/json.hpp"

namespace duckdb {
// Of the library, which does not ship their header. The results are malloc'ed.
unsigned char *utf8proc_NFC(const unsigned char *text, long length);
unsigned char *utf8proc_NFD(const unsigned char *text, long length);
unsigned char *utf8proc_NFKC(const unsigned char *text, long length);
unsigned char *utf8proc_NFKD(const unsigned char *text, long length);
} // namespace duckdb

namespace lbx {

using namespace duckdb;

// (text [, form])
static string NormalForm(const Row &row) {
	static const case_insensitive_map_t<decltype(&utf8proc_NFC)> forms = {{"NFC", utf8proc_NFC}, {"NFD", utf8proc_NFD}, {"NFKC", utf8proc_NFKC}, {"NFKD", utf8proc_NFKD}};
	auto form = forms.find(row.Count() > 1 ? row.Copy(1) : "NFC");
	if (form == forms.end()) {
		Fail(failures::INVALID_OPTION, "22023", "invalid normalization form: " + row.Copy(1) + "\nThere are NFC, NFD, NFKC and NFKD.");
	}
	auto text = row.Copy(0);
	std::unique_ptr<unsigned char, void (*)(void *)> made(form->second(const_uchar_ptr_cast(text.c_str()), static_cast<long>(text.size())), free);
	if (!made) {
		throw std::bad_alloc();
	}
	return const_char_ptr_cast(made.get());
}

// Reads what stands behind a backslash, and gives it as JSON's escapes.
static string CodePoint(std::string_view &text) {
	idx_t count = text.empty() ? 4 : text[0] == '+' ? 6 : text[0] == 'U' ? 8 : 4;
	text.remove_prefix(count > 4 || (!text.empty() && text[0] == 'u'));
	string digits(text.substr(0, count));
	if (digits.size() < count || !std::all_of(digits.begin(), digits.end(), StringUtil::CharacterIsHex)) {
		Fail(failures::INVALID_VALUE, "42601", "invalid Unicode escape\nWrite \\XXXX, \\+XXXXXX, \\uXXXX or \\UXXXXXXXX.");
	}
	text.remove_prefix(count);
	auto point = std::stol(digits, nullptr, 16);
	if (point == 0 || point > 0x10FFFF) {
		Fail(failures::INVALID_VALUE, "22023", "invalid Unicode code point: " + digits + "\nThey go from 1 to 10FFFF.");
	}
	return point < 0x10000 ? StringUtil::Format("\\u%04x", point) : StringUtil::Format("\\u%04x\\u%04x", 0xD800 + ((point - 0x10000) >> 10), 0xDC00 + (point & 0x3FF));
}

// By way of JSON, whose reader pairs surrogates.
static string WithoutEscapes(const Row &row) {
	string json;
	bool is_half = false;
	for (auto text = row.Text(0); !text.empty();) {
		bool is_doubled = text.substr(0, 2) == "\\\\";
		auto plain = text.substr(0, is_doubled ? 1 : text.find('\\'));
		text.remove_prefix(plain.size() + (is_doubled || plain.empty()));
		auto quoted = Json::String(string(plain)).ToText();
		auto part = plain.empty() ? CodePoint(text) : quoted.substr(1, quoted.size() - 2);
		bool is_surrogate = plain.empty() && part.size() == 6 && part >= "\\ud800" && part <= "\\udfff";
		bool is_second = is_surrogate && part >= "\\udc00";
		if (std::exchange(is_half, is_surrogate && !is_second) != is_second || (is_half && text.empty())) {
			Fail(failures::INVALID_VALUE, "42601", "invalid Unicode surrogate pair\nWrite the code point itself: \\+XXXXXX.");
		}
		json += part;
	}
	return Json::Parse('"' + json + '"').text;
}

void AddUnicode(Functions &functions) {
	for (idx_t count : {1, 2}) {
		functions.Add(Each("normalize", vector<LogicalType>(count, TEXT), TEXT, NormalForm));
		functions.Add(Each("is_normalized", vector<LogicalType>(count, TEXT), LogicalType::BOOLEAN, [](const Row &row) { return NormalForm(row) == row.Text(0); }));
	}
	functions.Add(Each("unistr", {TEXT}, TEXT, WithoutEscapes));
}

} // namespace lbx
