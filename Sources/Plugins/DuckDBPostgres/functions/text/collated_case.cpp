#include "collated_case.hpp"
#include "../rows.hpp"
#include "characters.hpp"
#include "icu_library.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr int32_t CAPITAL_DOTTED_I = 0x130, SMALL_DOTLESS_I = 0x131;

bool IsAsciiText(std::string_view text) {
	return std::none_of(text.begin(), text.end(), [](char byte) { return byte & 0x80; });
}

int32_t InCase(int32_t letter, bool is_upper, bool is_turkic) {
	if (is_turkic && letter == (is_upper ? 'i' : 'I')) {
		return is_upper ? CAPITAL_DOTTED_I : SMALL_DOTLESS_I;
	}
	if (letter >= 0x80 && (!is_turkic || letter == SHARP_S)) {
		return letter;
	}
	return is_upper ? Utf8Proc::CodepointToUpper(letter) : Utf8Proc::CodepointToLower(letter);
}

// Under "C" or a Turkic locale.
string MappedByLetter(std::string_view text, std::string_view function, bool is_turkic) {
	const bool is_upper = function == "upper", is_title = function == "initcap";
	string mapped;
	bool is_in_word = false;
	int size = 0;
	for (idx_t at = 0; at < text.size(); at += size) {
		const auto letter = Utf8Proc::UTF8ToCodepoint(text.data() + at, size);
		char bytes[4];
		int length = 0;
		Utf8Proc::CodepointToUtf8(InCase(letter, is_upper || (is_title && !is_in_word), is_turkic), length, bytes);
		mapped.append(bytes, length);
		is_in_word = is_title && (is_turkic || letter < 0x80) && IsWord(text, at);
	}
	return mapped;
}

string MappedByIcu(std::string_view text, std::string_view function, const string &locale) {
	// No character becomes more than three.
	constexpr size_t GROWTH_MAX = 3, TEXT_BYTES_MAX = 128 << 20;
	auto &icu = IcuLibrary::Get();
	if (!icu.is_loaded || text.size() > TEXT_BYTES_MAX) {
		Fail(failures::INVALID_VALUE, "22021", "ICU cannot change the case of this text\nWrite COLLATE \"C.utf8\".");
	}
	std::u16string wide(text.size() + 1, u'\0'), mapped(GROWTH_MAX * text.size() + 1, u'\0');
	int32_t length = 0;
	int status = 0;
	icu.decode(wide.data(), int32_t(wide.size()), &length, text.data(), int32_t(text.size()), &status);
	const auto room = int32_t(mapped.size());
	if (function == "initcap") {
		length = icu.to_title(mapped.data(), room, wide.data(), length, nullptr, locale.c_str(), &status);
	} else {
		auto map = function == "upper" ? icu.to_upper : icu.to_lower;
		length = map(mapped.data(), room, wide.data(), length, locale.c_str(), &status);
	}
	string result(3 * size_t(length) + 1, '\0');
	icu.encode(result.data(), int32_t(result.size()), &length, mapped.data(), length, &status);
	if (status > 0) {
		Fail(failures::INVALID_VALUE, "22021", "ICU cannot change the case of this text\nWrite COLLATE \"C.utf8\".");
	}
	result.resize(length);
	return result;
}

string InCollatedCase(const Row &row) {
	constexpr std::string_view ICU = "icu:";
	const auto text = row.Text(0), collation = row.Text(1), function = row.Text(2);
	if (collation.substr(0, ICU.size()) == ICU) {
		return MappedByIcu(text, function, string(collation.substr(ICU.size())));
	}
	return MappedByLetter(text, function, IsTurkic(collation));
}

std::string_view AsciiSubject(const Row &row) {
	if (!IsAsciiText(row.Text(0))) {
		Fail("LBX-0002", "0A000",
		     "under this collation a regular expression can tell letters and their case only in ASCII text\n"
		     "Write COLLATE \"C.utf8\" for the letters of Unicode, or list the characters in brackets.");
	}
	return row.Text(0);
}

} // namespace

bool IsTurkic(std::string_view collation) {
	return collation.rfind("libc:tr_", 0) == 0 || collation.rfind("libc:az_", 0) == 0;
}

void AddCollatedCase(Functions &functions) {
	functions.Add(Each(COLLATED_CASE, {TEXT, TEXT, TEXT}, TEXT, InCollatedCase));
	functions.Add(Each(ASCII_SUBJECT, {TEXT}, TEXT, AsciiSubject));
}

} // namespace lbx
