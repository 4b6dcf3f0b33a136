#pragma once
#include "../functions.hpp"

#include <string_view>

namespace duckdb {
// Of the library, which ships no header for it.
class Utf8Proc {
public:
	static int32_t CodepointToUpper(int32_t codepoint);
	static int32_t CodepointToLower(int32_t codepoint);
	static int32_t UTF8ToCodepoint(const char *bytes, int &size);
	static bool CodepointToUtf8(int codepoint, int &size, char *bytes);
};
} // namespace duckdb

namespace lbx {

// The engine gives it a capital, and the C library does not.
constexpr int32_t SHARP_S = 0xDF;

// Whether the character that begins at a byte is a letter or a digit.
bool IsWord(std::string_view text, idx_t byte);

} // namespace lbx
