// Recognises the JSON that most programs write, in one pass and without memory. It may refuse any text: the parser in
// json.cpp then decides, and has the errors.
#include "json_text.hpp"

namespace lbx {

namespace {

class PlainJsonScanner {
public:
	explicit PlainJsonScanner(std::string_view text) : at(text.data()), end(at + text.size()) {}

	bool Whole() { return Value(0) && Next() == 0 && at == end; }

private:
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

	// Eight bytes at a time, up to the first quote, backslash or control character.
	bool String() {
		constexpr uint64_t ONES = 0x0101010101010101;
		auto below = [](uint64_t word, uint8_t limit) { return (word - limit * ONES) & ~word & 0x80 * ONES; };
		for (at++; end - at >= 8; at += 8) {
			auto word = duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(at));
			if (auto stops = below(word ^ '"' * ONES, 1) | below(word ^ '\\' * ONES, 1) | below(word, ' ')) {
				at += __builtin_ctzll(stops) / 8;
				return *at++ == '"';
			}
		}
		while (uint8_t(Peek()) >= ' ' && *at != '"' && *at != '\\') {
			at++;
		}
		return Peek() == '"' && ++at;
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

	// An exponent is left for the caller, to which it is a stray letter.
	bool Number() {
		bool is_negative = Peek() == '-', is_zero = true;
		at += is_negative;
		bool has_zero_first = Peek() == '0';
		auto whole = Digits(is_zero);
		if (whole == 0 || (whole > 1 && has_zero_first) || (Peek() == '.' && ++at && Digits(is_zero) == 0)) {
			return false;
		}
		return !(is_negative && is_zero);
	}

	const char *at;
	const char *const end;
};

} // namespace

bool IsPlainJson(std::string_view text) {
	// Far below the limits of a jsonb value.
	constexpr idx_t BYTES_MAX = 1 << 20;
	return text.size() <= BYTES_MAX && PlainJsonScanner(text).Whole();
}

} // namespace lbx
