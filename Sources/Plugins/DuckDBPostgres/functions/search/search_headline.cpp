// ts_headline. A cover is a shortest run of words that matches the search. Covers are cut or stretched to the wanted length, so that they end in no short
// word, and those with the most words of the search are shown.
#include "../json/json.hpp"
#include "search.hpp"

namespace lbx {

using namespace duckdb;

namespace {

struct HeadlineOptions {
	int64_t words_max = 35, words_min = 15, short_word = 3, fragments_max = 0;
	bool shows_all = false;
	string opens = "<b>", closes = "</b>", delimiter = " ... ";

	// name = value, …; a value may stand in quotes of either kind.
	explicit HeadlineOptions(std::string_view text) {
		while (Skips(text, " \t\r\n,")) {
			auto name = StringUtil::Lower(Word(text, " \t\r\n="));
			if (!Skips(text, " \t\r\n") || text[0] != '=' || !Skips(text = text.substr(1), " \t\r\n")) {
				Refuse("invalid parameter list format");
			}
			Set(name, Word(text, " \t\r\n,"));
		}
		if (!shows_all && (words_min >= words_max || words_min <= 0 || short_word < 0 || fragments_max < 0)) {
			Refuse("MinWords should be positive and less than MaxWords, and no number negative");
		}
	}

private:
	[[noreturn]] static void Refuse(const string &message) {
		Fail(failures::INVALID_OPTION, "22023",
		     message + "\nThere are MaxWords, MinWords, ShortWord, HighlightAll, MaxFragments, StartSel, StopSel and FragmentDelimiter.");
	}

	// False at the end.
	static bool Skips(std::string_view &text, const char *letters) {
		text.remove_prefix(std::min(text.find_first_not_of(letters), text.size()));
		return !text.empty();
	}

	static string Word(std::string_view &text, const char *ends) {
		auto quote = text[0];
		if (quote != '"' && quote != '\'') {
			string word(text.substr(0, text.find_first_of(ends)));
			text.remove_prefix(word.size());
			return word;
		}
		string word;
		while (!text.empty() && text[0] == quote) {
			auto end = text.find(quote, 1);
			if (end == string::npos) {
				Refuse("invalid parameter list format");
			}
			word += text.substr(0, end);
			text.remove_prefix(end + 1);
		}
		return word.substr(1);
	}

	void Set(const string &name, const string &value) {
		const std::map<string, int64_t *> numbers = {{"maxwords", &words_max}, {"minwords", &words_min}, {"shortword", &short_word}, {"maxfragments", &fragments_max}};
		const std::map<string, string *> texts = {{"startsel", &opens}, {"stopsel", &closes}, {"fragmentdelimiter", &delimiter}};
		if (numbers.count(name) && IndexOf(value)) {
			*numbers.at(name) = std::min<int64_t>(*IndexOf(value), INT32_MAX);
		} else if (texts.count(name) && value.size() <= MARK_BYTES_MAX) {
			*texts.at(name) = value;
		} else if (name == "highlightall") {
			shows_all = case_insensitive_set_t{"1", "on", "true", "t", "y", "yes"}.count(value);
		} else {
			Refuse("unrecognized headline parameter, or a wrong value: \"" + name + "\"");
		}
	}

	static constexpr size_t MARK_BYTES_MAX = 256;
};

bool NamesLexeme(const Search &search, const string &lexeme) {
	if (search.kind == Search::LEXEME) {
		return search.is_prefix ? StringUtil::StartsWith(lexeme, search.lexeme) : lexeme == search.lexeme;
	}
	return std::any_of(search.parts.begin(), search.parts.end(), [&](const Search &part) { return NamesLexeme(part, lexeme); });
}

// A plain text has no weights.
void DropWeights(Search &search) {
	search.weights = 0;
	std::for_each(search.parts.begin(), search.parts.end(), DropWeights);
}

class Headliner {
public:
	Headliner(std::string_view configuration, std::string_view text, Search wanted, std::string_view options)
		: text(text), search(std::move(wanted)), options(options), lexemes(Lexemes(configuration, text, &tokens)) {
		DropWeights(search);
		std::copy_if(tokens.begin(), tokens.end(), std::back_inserter(words), [](auto &token) { return token.number >= 0; });
		count = static_cast<int64_t>(words.size());
		for (auto &word : words) {
			hits_before.push_back(hits_before.back() + NamesLexeme(search, lexemes[word.number]));
		}
	}

	string Text() const {
		if (count == 0 || (options.shows_all && options.fragments_max <= 0)) {
			return Marked({-1, count});
		}
		auto runs = options.fragments_max > 0 ? Fragments() : Best();
		string result = Marked(runs.empty() ? Run{-1, std::clamp<int64_t>(options.words_min - 1, 0, count)} : runs[0]);
		for (idx_t i = 1; i < runs.size(); i++) {
			result += options.delimiter + Marked(runs[i]);
		}
		return result;
	}

private:
	// Of words; -1 and `count` are the ends of the text.
	struct Run {
		int64_t first, last;
	};
	// Covers behind so many steps are not looked for, and no more fragments than this are shown.
	static constexpr int64_t STEPS_MAX = 2'000'000;
	static constexpr int64_t FRAGMENTS_MAX = 1000;

	int64_t Length(Run run) const { return std::min(run.last + 1, count) - std::max<int64_t>(run.first, 0); }
	int64_t Hits(Run run) const { return hits_before[std::min(run.last + 1, count)] - hits_before[std::max<int64_t>(run.first, 0)]; }
	bool IsHit(int64_t word) const { return Hits({word, word}) > 0; }
	bool MayEnd(int64_t word) const {
		auto own = word < 0 || word >= count ? std::string_view() : text.substr(words[word].begin, words[word].end - words[word].begin);
		return IsHit(word) || (static_cast<int64_t>(own.size()) > options.short_word && own.find_first_not_of("0123456789.+-") != string::npos);
	}

	vector<Run> Covers() const {
		vector<Run> covers;
		auto longest = std::max<int64_t>(options.words_max * 5, 50) * std::clamp<int64_t>(options.fragments_max, 1, FRAGMENTS_MAX);
		for (int64_t first = 0, steps = 0; first < count && steps < STEPS_MAX; first++) {
			Document document;
			// The lexeme of a word with hyphens stands before its first part.
			auto next = first == 0 ? 0 : words[first - 1].number + 1, base = next;
			for (auto last = first; IsHit(first) && last < std::min(first + longest, count) && steps < STEPS_MAX; last++) {
				steps += Hits({first, last});
				for (; next <= words[last].number; next++) {
					document.Add(lexemes[next], next - base + 1);
				}
				if (IsHit(last) && Matches(document, search)) {
					covers.push_back({first, last});
					break;
				}
			}
		}
		return covers;
	}

	Run Fitted(Run run) const {
		if (Length(run) >= options.words_max) {
			for (run.last = run.first + options.words_max - 1; Length(run) > options.words_min && !MayEnd(run.last);) {
				run.last--;
			}
			return run;
		}
		auto is_done = [&](int64_t end) { return Length(run) >= (MayEnd(end) ? options.words_min : options.words_max); };
		while (run.last < count && !is_done(run.last)) {
			run.last++;
		}
		for (bool is_short = Length(run) < options.words_min; is_short && run.first >= 0 && !is_done(run.first);) {
			run.first--;
		}
		return run;
	}

	vector<Run> Best() const {
		vector<Run> best;
		std::tuple<bool, int64_t, bool> most;
		int64_t steps = 0;
		for (auto cover : Covers()) {
			auto run = Fitted(cover);
			if (std::tuple worth(run.last >= cover.last, Hits(run), MayEnd(run.last)); worth > most) {
				most = worth;
				best = {run};
			}
			if ((steps += Length(run)) > STEPS_MAX) {
				break;
			}
		}
		return best;
	}

	// Covers in pieces that are short enough, the best first.
	vector<Run> Pieces() const {
		vector<Run> pieces;
		for (auto cover : Covers()) {
			for (auto word = cover.first; word <= cover.last; word++) {
				if (IsHit(word) && (word == cover.first || word - pieces.back().first >= options.words_max)) {
					pieces.push_back({word, word});
				} else if (IsHit(word)) {
					pieces.back().last = word;
				}
			}
		}
		std::stable_sort(pieces.begin(), pieces.end(), [&](Run a, Run b) { return std::pair(Hits(a), -Length(a)) > std::pair(Hits(b), -Length(b)); });
		return pieces;
	}

	vector<Run> Fragments() const {
		vector<Run> shown;
		for (auto piece : Pieces()) {
			auto next = std::partition_point(shown.begin(), shown.end(), [&](Run run) { return run.last < piece.first; });
			Run room{next == shown.begin() ? 0 : std::prev(next)->last + 1, (next == shown.end() ? count : next->first) - 1};
			if (room.last < piece.last || static_cast<int64_t>(shown.size()) == std::min(options.fragments_max, FRAGMENTS_MAX)) {
				continue;
			}
			auto spare = [&] { return std::max<int64_t>(options.words_max - Length(piece), 0); };
			for (piece.first = std::max(piece.first - spare() / 2, room.first); !MayEnd(piece.first);) {
				piece.first++;
			}
			for (piece.last = std::min(piece.last + spare(), room.last); !MayEnd(piece.last);) {
				piece.last--;
			}
			shown.insert(next, piece);
		}
		return shown;
	}

	// An excerpt has blanks for tags, which it might leave open.
	string Marked(Run run) const {
		auto at = run.first < 0 ? 0 : words[run.first].begin, end = run.last >= count ? text.size() : words[run.last].end;
		string result;
		auto token = std::partition_point(tokens.begin(), tokens.end(), [&](auto &own) { return own.begin < at; });
		for (auto word = std::max<int64_t>(run.first, 0); token != tokens.end() && token->end <= end; at = token++->end) {
			string own(text.substr(token->begin, token->end - token->begin));
			result += text.substr(at, token->begin - at);
			result += token->number < 0 ? (options.shows_all ? own : " ") : IsHit(word++) ? options.opens + own + options.closes : own;
		}
		return result.append(text.substr(at, end - at));
	}

	const std::string_view text;
	Search search;
	const HeadlineOptions options;
	vector<TokenPlace> tokens;
	const vector<string> lexemes;
	vector<TokenPlace> words;
	int64_t count = 0;
	vector<int64_t> hits_before{0};
};

} // namespace

string Headline(std::string_view configuration, std::string_view text, const Search &search, std::string_view options) {
	return Headliner(configuration, text, search, options).Text();
}

} // namespace lbx
