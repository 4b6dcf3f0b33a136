// Keys whose bytes sort as strcoll compares their texts, which is what PostgreSQL calls. glibc's strxfrm alone does not
// give that. At the second level, that of accents, digits and punctuation are read backwards. Where a run of such
// characters ends before a letter, strcoll skips the last but one of the run, and strxfrm does not:
//
//   12 A    strcoll weighs 1, the blank and A       so it sorts before 1-2A, although their keys say otherwise
//
// So the second level of a key is taken from the text without the skipped characters. Which characters the library
// treats so is asked of strcoll itself, and one without this fault has none.
//
// A second fault shows after characters that have no weight at that level, as Chinese ones: strcoll reads a run that
// follows them from too early a place. For such texts its reading is repeated here, character by character.
#pragma once
#include <atomic>
#include <clocale>
#include <string>
#include <string_view>
#include <vector>

namespace lbx {

// Safe to use from several threads at once. The locale must outlive it.
class StrcollKeys {
public:
	explicit StrcollKeys(locale_t locale) : locale(locale) {}

	// With a zero byte at its end, and none before.
	std::string Of(std::string_view text) const;

private:
	// Each byte of a character that the locale does not define is a backward one without a weight.
	// WEIGHTLESS is forward, without a weight at the second level.
	enum Direction : uint8_t { UNKNOWN, FORWARD, BACKWARD, UNDEFINED, WEIGHTLESS };

	std::string Transformed(const std::string &text) const;
	std::string WithoutSkipped(std::string_view text) const;
	bool HasRunAfterWeightless(std::string_view text) const;
	std::string SecondLevelAsRead(std::string_view text) const;
	Direction DirectionOf(std::string_view character) const;

	const locale_t locale;
	// By code point, for the characters of up to three bytes.
	mutable std::vector<std::atomic<uint8_t>> directions = std::vector<std::atomic<uint8_t>>(1 << 16);
};

} // namespace lbx
