// Steps through a text that is known to be JSON, without making values of it.
#pragma once
#include "json.hpp"

namespace lbx {

inline bool IsJsonBlank(char letter) {
	return letter == ' ' || letter == '\n' || letter == '\t' || letter == '\r';
}

inline void SkipBlanks(std::string_view text, idx_t &at) {
	while (at < text.size() && IsJsonBlank(text[at])) {
		at++;
	}
}

// Eight bytes at a time. At least the text's size if there is none.
inline idx_t NextQuoteOrEscape(std::string_view text, idx_t at) {
	constexpr uint64_t ONES = 0x0101010101010101;
	auto zeros = [](uint64_t word) { return (word - ONES) & ~word & 0x80 * ONES; };
	for (; at + 8 <= text.size(); at += 8) {
		auto word = duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(text.data() + at));
		if (auto stops = zeros(word ^ '"' * ONES) | zeros(word ^ '\\' * ONES)) {
			return at + __builtin_ctzll(stops) / 8;
		}
	}
	while (at < text.size() && text[at] != '"' && text[at] != '\\') {
		at++;
	}
	return at;
}

// The value, or the key, that begins at `at`, which is moved behind it.
inline std::string_view TakeValue(std::string_view text, idx_t &at) {
	auto begin = std::min<idx_t>(at, text.size()), end = begin;
	for (int64_t depth = 0; end < text.size() && (depth > 0 || end == begin);) {
		auto letter = text[end++];
		if (letter == '"') {
			while ((end = NextQuoteOrEscape(text, end)) < text.size() && text[end] != '"') {
				end += 2;
			}
			end++;
		} else if (letter == '{' || letter == '[') {
			depth++;
		} else if (letter == '}' || letter == ']') {
			depth--;
		} else if (depth == 0) {
			while (end < text.size() && text[end] > ' ' && text[end] != ',' && text[end] != ']' && text[end] != '}') {
				end++;
			}
		}
	}
	at = end;
	return text.substr(begin, end - begin);
}

// Visits the elements of an array, or the keys and values of an object in turn.
template <class F>
void ForEachPart(std::string_view text, const F &visit) {
	idx_t at = 0;
	SkipBlanks(text, at);
	for (SkipBlanks(text, ++at); at < text.size() && text[at] != ']' && text[at] != '}'; SkipBlanks(text, at)) {
		visit(TakeValue(text, at));
		SkipBlanks(text, at);
		at++; // a comma, a colon or the end
	}
}

inline bool HasEscapes(std::string_view quoted) {
	return std::find(quoted.begin(), quoted.end(), '\\') != quoted.end();
}

// Whether a string, with its quotes, stands for this text. Escapes only make it longer.
inline bool IsStringOf(std::string_view quoted, std::string_view text) {
	if (quoted.size() < text.size() + 2) {
		return false;
	}
	if (quoted.size() == text.size() + 2) {
		return quoted.substr(1, text.size()) == text && !HasEscapes(text);
	}
	return HasEscapes(quoted) && Json::Parse(quoted).text == text;
}

// False only if a plain document lacks one of the keys or strings, and so cannot contain the value.
bool HasStringsOf(std::string_view plain, const Json &wanted);

// document @> wanted, for a canonical or a plain document. An instance keeps its memory from one document to the next.
class JsonContainment {
public:
	bool Contains(std::string_view document, const Json &wanted);

private:
	bool Covers(std::string_view value, const Json &wanted);
	bool HasElement(idx_t first, const Json &wanted);
	bool HasMember(idx_t first, const string &key, const Json &wanted);

	// Those of the arrays and objects that are being compared, the innermost last.
	std::vector<std::string_view> parts;
};

} // namespace lbx
