// Whether a document answers a search, and how well.
#include "search.hpp"

#include <cmath>

namespace lbx {

namespace {

// The places of each lexeme that a word of a search means.
vector<const Document::Places *> Occurrences(const Document &document, const Search &word) {
	vector<const Document::Places *> found;
	for (auto entry = document.lexemes.lower_bound(word.lexeme); entry != document.lexemes.end(); ++entry) {
		if (word.is_prefix ? !duckdb::StringUtil::StartsWith(entry->first, word.lexeme) : entry->first != word.lexeme) {
			break;
		}
		found.push_back(&entry->second);
	}
	return found;
}

// Where the matches of a part of a phrase end: at these positions, or at all others.
struct Ends {
	std::set<int> positions;
	bool is_inverted = false;
	// From a match's first position to its last.
	int width = 0;
	// A lexeme is there without positions.
	bool is_unknown = false;

	bool Has(int position) const { return positions.count(position) != is_inverted; }
	bool IsEmpty() const { return positions.empty() && !is_inverted; }
};

Ends EndsOf(const Document &document, const Search &search) {
	Ends ends;
	if (search.kind == Search::LEXEME) {
		for (auto places : Occurrences(document, search)) {
			ends.is_unknown |= places->empty();
			for (auto [position, weight] : *places) {
				if (!search.weights || search.weights >> weight & 1) {
					ends.positions.insert(position);
				}
			}
		}
		return ends;
	}
	auto left = EndsOf(document, search.parts[0]);
	if (search.kind == Search::NOT) {
		left.is_inverted = !left.is_inverted;
		return left;
	}
	auto right = EndsOf(document, search.parts[1]);
	// The sides of & and | begin at one position; those of a phrase follow each other.
	bool is_phrase = search.kind == Search::PHRASE;
	ends.width = is_phrase ? left.width + search.distance + right.width : std::max(left.IsEmpty() ? 0 : left.width, right.IsEmpty() ? 0 : right.width);
	auto left_shift = ends.width - left.width;
	auto right_shift = is_phrase ? 0 : ends.width - right.width;
	auto holds = [&](bool a, bool b) { return search.kind == Search::OR ? a || b : a && b; };
	ends.is_inverted = holds(left.is_inverted, right.is_inverted);
	ends.is_unknown = left.is_unknown || right.is_unknown;
	for (auto [side, shift] : {std::make_pair(&left, left_shift), std::make_pair(&right, right_shift)}) {
		for (auto position : side->positions) {
			if (holds(left.Has(position + shift - left_shift), right.Has(position + shift - right_shift)) != ends.is_inverted) {
				ends.positions.insert(position + shift);
			}
		}
	}
	return ends;
}

using Words = std::map<string, vector<Document::Places>>;

// A lexeme without positions counts once, far from all others.
void GatherWords(const Document &document, const Search &search, Words &words) {
	if (search.kind == Search::LEXEME && !words.count(search.lexeme)) {
		auto &found = words[search.lexeme];
		for (auto places : Occurrences(document, search)) {
			found.push_back(places->empty() ? Document::Places{{Document::POSITION_MAX * words.size(), 0}} : *places);
		}
	}
	for (auto &part : search.parts) {
		GatherWords(document, part, words);
	}
}

// A lexeme's n-th place counts 1/n², the best one in full; the sum of 1/n² is π²/6.
float RankByFrequency(const Words &words, const std::array<float, 4> &worth) {
	float rank = 0;
	for (auto &word : words) {
		for (auto &places : word.second) {
			float sum = 0, best = -1, best_share = 0;
			int number = 0;
			for (auto [position, weight] : places) {
				number++;
				sum += worth[weight] / (number * number);
				if (worth[weight] > best) {
					best = worth[weight];
					best_share = best / (number * number);
				}
			}
			rank += (best + sum - best_share) / (M_PI * M_PI / 6);
		}
	}
	return rank / words.size();
}

// Each pair of places of two words is a chance that the document is meant, the smaller the further apart they are.
float RankByNearness(const Words &words, const std::array<float, 4> &worth) {
	std::optional<float> rank;
	vector<const Document::Places *> earlier;
	for (auto &word : words) {
		for (auto &places : word.second) {
			for (auto others : earlier) {
				for (auto [position, weight] : places) {
					for (auto [other, other_weight] : *others) {
						if (auto distance = std::abs(position - other)) {
							float nearness = distance > 100 ? 1e-30 : 1 / (1.005 + 0.05 * std::exp(distance / 1.5 - 2));
							float chance = std::sqrt(worth[weight] * worth[other_weight] * nearness);
							rank = rank ? 1.0 - (1.0 - *rank) * (1.0 - chance) : chance;
						}
					}
				}
			}
		}
		if (!word.second.empty()) {
			earlier.push_back(&word.second.back());
		}
	}
	return rank.value_or(1e-20f);
}

} // namespace

bool Matches(const Document &document, const Search &search) {
	switch (search.kind) {
	case Search::EMPTY:
		return false;
	case Search::NOT:
		return !Matches(document, search.parts[0]);
	case Search::AND:
		return Matches(document, search.parts[0]) && Matches(document, search.parts[1]);
	case Search::OR:
		return Matches(document, search.parts[0]) || Matches(document, search.parts[1]);
	default: {
		auto ends = EndsOf(document, search);
		return ends.is_unknown ? search.kind == Search::LEXEME : !ends.IsEmpty();
	}
	}
}

float Rank(const Document &document, const Search &search, const std::array<float, 4> &worth, int normalization) {
	if (document.lexemes.empty() || search.kind == Search::EMPTY) {
		return 0;
	}
	Words words;
	GatherWords(document, search, words);
	bool wants_all = words.size() > 1 && (search.kind == Search::AND || search.kind == Search::PHRASE);
	float rank = wants_all ? RankByNearness(words, worth) : RankByFrequency(words, worth);
	double length = 0;
	for (auto &entry : document.lexemes) {
		length += std::max<size_t>(entry.second.size(), 1);
	}
	rank /= normalization & 1 ? std::log2(length + 1) : 1;
	rank /= normalization & 2 ? length : 1;
	rank /= normalization & 8 ? document.lexemes.size() : 1;
	rank /= normalization & 16 ? std::log2(document.lexemes.size() + 1) : 1;
	return normalization & 32 ? rank / (rank + 1) : rank;
}

} // namespace lbx
