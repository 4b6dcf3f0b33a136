// Recognises the JSON that most programs write, in one pass and without memory. It may refuse any text: the parser in
// json.cpp then decides, and has the errors.
#pragma once
#include "json_text.hpp"

#include <charconv>

namespace lbx {

// IS_PLAIN: it also refuses what jsonb would write otherwise, which is escapes, exponents and a negative zero.
template <bool IS_PLAIN>
class JsonScanner {
public:
	// Far below the limits of a jsonb value.
	static constexpr idx_t BYTES_MAX = 1 << 20;

	explicit JsonScanner(std::string_view text) : at(text.data()), end(at + text.size()) {}

	bool Whole() { return Value(0) && Next() == 0 && at == end; }

protected:
	static constexpr int DEPTH_MAX = 64;

	char Peek() const { return at < end ? *at : 0; }

	// Skips blanks.
	char Next() {
		while (Peek() <= ' ' && IsJsonBlank(Peek())) {
			at++;
		}
		return Peek();
	}

	bool Take(char letter) { return Next() == letter && ++at; }

	bool Value(int depth) {
		switch (Next()) {
		case '"':
			return String();
		case '{':
			return Items('}', depth + 1);
		case '[':
			return Items(']', depth + 1);
		case 't':
			return Word("true");
		case 'f':
			return Word("false");
		case 'n':
			return Word("null");
		default:
			return Number();
		}
	}

	bool Items(char closing, int depth) {
		at++;
		if (Take(closing)) {
			return true;
		}
		do {
			if (depth > DEPTH_MAX || (closing == '}' && !(Next() == '"' && String() && Take(':'))) || !Value(depth)) {
				return false;
			}
		} while (Take(','));
		return Take(closing);
	}

	bool String() {
		for (at++; SkipPlainBytes(), Peek() == '\\';) {
			if (IS_PLAIN || !Escape()) {
				return false;
			}
		}
		return Peek() == '"' && ++at;
	}

	// Eight at a time, up to the first quote, backslash or control character.
	void SkipPlainBytes() {
		constexpr uint64_t ONES = 0x0101010101010101;
		auto below = [](uint64_t word, uint8_t limit) { return (word - limit * ONES) & ~word & 0x80 * ONES; };
		for (; end - at >= 8; at += 8) {
			auto word = duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(at));
			if (auto stops = below(word ^ '"' * ONES, 1) | below(word ^ '\\' * ONES, 1) | below(word, ' ')) {
				at += __builtin_ctzll(stops) / 8;
				return;
			}
		}
		while (uint8_t(Peek()) >= ' ' && *at != '"' && *at != '\\') {
			at++;
		}
	}

	// Neither a zero nor half of a surrogate pair is a character of a text.
	bool Escape() {
		if (end - at >= 2 && std::string_view("\"\\/bfnrt").find(at[1]) != string::npos) {
			return at += 2;
		}
		auto unit = Unit();
		return unit >> 10 == 0xD800 >> 10 ? Unit() >> 10 == 0xDC00 >> 10 : unit != 0 && unit >> 10 != 0xDC00 >> 10;
	}

	// Of \uXXXX; 0 for anything else.
	uint32_t Unit() {
		uint32_t unit = 0;
		if (end - at < 6 || at[0] != '\\' || at[1] != 'u' || std::from_chars(at + 2, at + 6, unit, 16).ptr != at + 6) {
			return 0;
		}
		at += 6;
		return unit;
	}

	bool Word(std::string_view word) {
		return std::string_view(at, end - at).substr(0, word.size()) == word && (at += word.size());
	}

	// Returns their number.
	idx_t Digits(bool &is_zero) {
		auto begin = at;
		for (; Peek() >= '0' && Peek() <= '9'; at++) {
			is_zero &= *at == '0';
		}
		return at - begin;
	}

	// An exponent that it does not take is left for the caller, to which it is a stray letter.
	bool Number() {
		bool is_negative = Peek() == '-', is_zero = true;
		at += is_negative;
		bool has_zero_first = Peek() == '0';
		auto whole = Digits(is_zero);
		if (whole == 0 || (whole > 1 && has_zero_first) || (Peek() == '.' && ++at && Digits(is_zero) == 0)) {
			return false;
		}
		if (!IS_PLAIN && (Peek() | 0x20) == 'e') {
			at++;
			at += Peek() == '-' || Peek() == '+';
			auto digits = Digits(is_zero);
			return digits == 1 || digits == 2;
		}
		return !(IS_PLAIN && is_negative && is_zero);
	}

	const char *at;
	const char *const end;
};

// True only for valid JSON whose strings and numbers are written as jsonb writes them, with no escape.
inline bool IsPlainJson(std::string_view text) {
	return text.size() <= JsonScanner<true>::BYTES_MAX && JsonScanner<true>(text).Whole();
}

} // namespace lbx
