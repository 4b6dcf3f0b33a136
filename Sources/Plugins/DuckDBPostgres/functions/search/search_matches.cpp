// Whether a document answers a search, and how well.
#include "search.hpp"

#include <cmath>

namespace lbx {

namespace {

bool Means(const Search &word, const string &lexeme) {
	return word.is_prefix ? duckdb::StringUtil::StartsWith(lexeme, word.lexeme) : lexeme == word.lexeme;
}

// The places of each lexeme that a word of a search means.
vector<const Document::Places *> Occurrences(const Document &document, const Search &word) {
	vector<const Document::Places *> found;
	for (auto entry = document.lexemes.lower_bound(word.lexeme); entry != document.lexemes.end() && Means(word, entry->first); ++entry) {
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

double Length(const Document &document) {
	double length = 0;
	for (auto &entry : document.lexemes) {
		length += std::max<size_t>(entry.second.size(), 1);
	}
	return length;
}

// The two ranks take the logarithm of the length to different bases.
float Normalized(float rank, const Document &document, int normalization, double logarithm) {
	rank /= normalization & 1 ? logarithm : 1;
	rank /= normalization & 2 ? Length(document) : 1;
	rank /= normalization & 8 ? document.lexemes.size() : 1;
	rank /= normalization & 16 ? std::log2(document.lexemes.size() + 1) : 1;
	return normalization & 32 ? rank / (rank + 1) : rank;
}

// A position of the document at which words of the search stand.
struct Hit {
	int position;
	int weight;
	vector<string> lexemes;
};

void GatherHits(const Document &document, const Search &search, std::map<int, Hit> &hits) {
	for (auto &part : search.parts) {
		GatherHits(document, part, hits);
	}
	for (auto entry = document.lexemes.lower_bound(search.lexeme); search.kind == Search::LEXEME && entry != document.lexemes.end() && Means(search, entry->first);
	     ++entry) {
		for (auto [position, weight] : entry->second) {
			if (!search.weights || search.weights >> weight & 1) {
				hits.try_emplace(position, Hit{position, weight, {}}).first->second.lexemes.push_back(entry->first);
			}
		}
	}
}

// How far one must read, from a hit on and in a direction, until the search is answered.
std::optional<int> Reach(const vector<Hit> &hits, const Search &search, int from, int step) {
	Document read;
	for (int index = from; index >= 0 && index < int(hits.size()); index += step) {
		for (auto &lexeme : hits[index].lexemes) {
			read.lexemes[lexeme][hits[index].position] = hits[index].weight;
		}
		if (Matches(read, search)) {
			return index;
		}
	}
	return std::nullopt;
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
	return Normalized(rank, document, normalization, std::log2(Length(document) + 1));
}

float RankByCovers(const Document &document, const Search &search, const std::array<float, 4> &worth, int normalization) {
	std::map<int, Hit> by_position;
	GatherHits(document, search, by_position);
	vector<Hit> hits;
	for (auto &entry : by_position) {
		hits.push_back(entry.second);
	}
	double rank = 0, nearness = 0, last_middle = 0;
	int covers = 0;
	for (int from = 0; from < int(hits.size()); covers++) {
		auto last = Reach(hits, search, from, 1);
		auto first = last ? Reach(hits, search, *last, -1) : std::nullopt;
		if (!first) {
			break;
		}
		double count = *last - *first + 1, inverse = 0;
		for (int index = *first; index <= *last; index++) {
			inverse += 1 / worth[hits[index].weight];
		}
		// The harmonic mean of the weights, shared with the other words that stand between.
		rank += count / inverse / (1 + hits[*last].position - hits[*first].position - (count - 1));
		double middle = (hits[*last].position + hits[*first].position) / 2.0;
		nearness += covers && middle > last_middle ? 1 / (middle - last_middle) : 0;
		last_middle = middle;
		from = std::max(from, *first) + 1;
	}
	rank /= normalization & 4 && nearness > 0 ? covers / nearness : 1;
	return covers ? Normalized(rank, document, normalization, std::log(Length(document) + 1)) : 0;
}

} // namespace lbx
