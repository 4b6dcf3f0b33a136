#include "strcoll_keys.hpp"

#include <algorithm>
#include <cstring>

namespace lbx {

namespace {

constexpr char LEVEL_END = '\1';

// Where the second level of a key begins, and its length.
std::pair<size_t, size_t> SecondLevel(const std::string &key) {
	const auto end = key.size() - 1;
	const auto begin = std::min(std::min(key.find(LEVEL_END), end) + 1, end);
	return {begin, std::min(key.find(LEVEL_END, begin), end) - begin};
}

} // namespace

std::string StrcollKeys::Of(std::string_view text) const {
	auto key = Transformed(std::string(text));
	if (const auto weighed = WithoutSkipped(text); weighed.size() < text.size()) {
		const auto other = Transformed(weighed);
		const auto own_level = SecondLevel(key), other_level = SecondLevel(other);
		key.replace(own_level.first, own_level.second, other, other_level.first, other_level.second);
	}
	return key;
}

std::string StrcollKeys::Transformed(const std::string &text) const {
	std::string key(8 * text.size() + 16, '\0');
	auto length = strxfrm_l(key.data(), text.c_str(), key.size(), locale);
	if (length >= key.size()) {
		key.resize(length + 1);
		strxfrm_l(key.data(), text.c_str(), key.size(), locale);
	}
	key.resize(length + 1);
	return key;
}

std::string StrcollKeys::WithoutSkipped(std::string_view text) const {
	std::string weighed;
	// The starts of the last two characters, and the length of the backward run that ends with them.
	size_t copied = 0, before_last = 0, last = 0, run = 0;
	for (size_t at = 0, next; at < text.size(); at = next) {
		for (next = at + 1; next < text.size() && (text[next] & 0xC0) == 0x80;) {
			next++;
		}
		const auto direction = DirectionOf(text.substr(at, next - at));
		if (direction == FORWARD && run >= 2) {
			weighed += text.substr(copied, before_last - copied);
			copied = last;
		}
		run = direction == FORWARD ? 0 : run + 1;
		before_last = direction == UNDEFINED ? at : last;
		last = at;
	}
	return weighed += text.substr(copied);
}

// Before a backward character the digit of "1ca" is skipped and that of "1--ca" is not, so the second level decides
// between the two. Otherwise the case of the last letter does.
StrcollKeys::Direction StrcollKeys::DirectionOf(std::string_view character) const {
	uint32_t code = uint8_t(character[0]) & (character.size() == 1 ? 0x7F : 0x7F >> character.size());
	for (char byte : character.substr(1)) {
		code = code << 6 | (byte & 0x3F);
	}
	const auto known = code < directions.size() ? &directions[code] : nullptr;
	uint8_t direction = known ? known->load(std::memory_order_relaxed) : uint8_t(UNKNOWN);
	if (direction == UNKNOWN) {
		const auto one = "1" + std::string(character), other = "1--" + std::string(character);
		auto is_before = [&](char own_end, char other_end) {
			return strcoll_l((one + own_end).c_str(), (other + other_end).c_str(), locale) < 0;
		};
		// Where punctuation counts at the first level, the digit before it is never compared in this way.
		const bool is_tied = strcoll_l("1-a", "1b", locale) < 0 && strcoll_l("1a", "1-b", locale) < 0;
		direction = is_tied && is_before('b', 'B') == is_before('B', 'b') ? BACKWARD : FORWARD;
		if (is_tied && direction == FORWARD && Transformed(std::string(character))[0] == LEVEL_END) {
			direction = UNDEFINED;
		}
		if (known) {
			known->store(direction, std::memory_order_relaxed);
		}
	}
	return Direction(direction);
}

} // namespace lbx
