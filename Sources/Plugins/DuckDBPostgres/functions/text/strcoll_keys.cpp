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

// The end of the character that begins at a byte.
size_t CharacterEnd(std::string_view text, size_t at) {
	while (++at < text.size() && (text[at] & 0xC0) == 0x80) {
	}
	return at;
}

struct Weighed {
	bool is_backward;
	std::string weight;
};

// The weights in the order in which strcoll reads them. It finds the earlier characters of a backward run by counting
// from where it stood after its last weight or its last run, which may be before the run.
std::string InReadingOrder(const std::vector<Weighed> &characters) {
	std::string level;
	size_t stood = 0;
	for (size_t begin = 0, end; begin < characters.size(); begin = end + 1) {
		for (end = begin; end < characters.size() && characters[end].is_backward;) {
			end++;
		}
		const bool has_forward = end < characters.size();
		if (end > begin) {
			level += characters[end - 1].weight;
			const size_t others = end - begin - 1;
			for (size_t count = has_forward && others > 0 ? others - 1 : others; count > 0; count--) {
				level += characters[stood + count - 1].weight;
			}
		}
		if (has_forward) {
			level += characters[end].weight;
			stood = end > begin || !characters[end].weight.empty() ? end + 1 : stood;
		}
	}
	return level;
}

} // namespace

std::string StrcollKeys::Of(std::string_view text) const {
	auto key = Transformed(std::string(text));
	if (HasRunAfterWeightless(text)) {
		const auto level = SecondLevel(key);
		key.replace(level.first, level.second, SecondLevelAsRead(text));
	} else if (const auto weighed = WithoutSkipped(text); weighed.size() < text.size()) {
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
		next = CharacterEnd(text, at);
		const auto direction = DirectionOf(text.substr(at, next - at));
		const bool is_forward = direction == FORWARD || direction == WEIGHTLESS;
		if (is_forward && run >= 2) {
			weighed += text.substr(copied, before_last - copied);
			copied = last;
		}
		run = is_forward ? 0 : run + 1;
		before_last = direction == UNDEFINED ? at : last;
		last = at;
	}
	return weighed += text.substr(copied);
}

bool StrcollKeys::HasRunAfterWeightless(std::string_view text) const {
	auto previous = FORWARD;
	for (size_t at = 0, next; at < text.size(); at = next) {
		next = CharacterEnd(text, at);
		const auto direction = DirectionOf(text.substr(at, next - at));
		if (previous == WEIGHTLESS && (direction == BACKWARD || direction == UNDEFINED)) {
			return true;
		}
		previous = direction;
	}
	return false;
}

std::string StrcollKeys::SecondLevelAsRead(std::string_view text) const {
	std::vector<Weighed> characters;
	for (size_t at = 0, next; at < text.size(); at = next) {
		next = CharacterEnd(text, at);
		const auto character = text.substr(at, next - at);
		const auto direction = DirectionOf(character);
		if (direction == UNDEFINED) {
			characters.insert(characters.end(), character.size(), {true, ""});
		} else if (direction == WEIGHTLESS) {
			characters.push_back({false, ""});
		} else {
			const auto key = Transformed(std::string(character));
			const auto level = SecondLevel(key);
			characters.push_back({direction == BACKWARD, key.substr(level.first, level.second)});
		}
	}
	return InReadingOrder(characters);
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
		if (is_tied && direction == FORWARD) {
			const auto key = Transformed(std::string(character));
			direction = key[0] == LEVEL_END ? UNDEFINED : SecondLevel(key).second == 0 ? WEIGHTLESS : FORWARD;
		}
		if (known) {
			known->store(direction, std::memory_order_relaxed);
		}
	}
	return Direction(direction);
}

} // namespace lbx
