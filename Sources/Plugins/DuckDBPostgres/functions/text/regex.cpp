#include "regex_groups.hpp"
#include "regex_syntax.hpp"
#include "../running_call.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <list>

namespace duckdb_re2 {
// Of the library, which does not ship RE2's header. Its public search for all matches cannot be interrupted.
class RE2 {
public:
	enum Anchor { UNANCHORED };
};
bool RegexSearchInternal(const char *text, size_t size, Match &match, const RE2 &regex, RE2::Anchor anchor,
                         size_t start, size_t end);
} // namespace duckdb_re2

namespace lbx {

using namespace duckdb;

// What a match on PCRE2 may cost: some hundredths of a second.
static constexpr uint32_t STEPS_MAX = 2000000;
static constexpr uint32_t HEAP_KB_MAX = 16384;

const string Pattern::nothing;

void Pattern::Free::operator()(pcre2_code_8 *code) const {
	pcre2_code_free_8(code);
}

const Pattern &Pattern::Of(std::string_view pattern, const RegexFlags &flags) {
	static constexpr idx_t KEPT_MAX = 16;
	static thread_local std::list<std::pair<string, std::unique_ptr<const Pattern>>> kept;
	string key = {static_cast<char>('0' + flags.ignores_case * 1 + flags.dot_all * 2 + flags.has_lines * 4 + flags.is_literal * 8 + flags.is_extended * 16)};
	key += pattern;
	for (auto entry = kept.begin(); entry != kept.end(); ++entry) {
		if (entry->first == key) {
			kept.splice(kept.begin(), kept, entry);
			return *kept.front().second;
		}
	}
	kept.emplace_front(key, std::unique_ptr<const Pattern>(new Pattern(pattern, flags)));
	if (kept.size() > KEPT_MAX) {
		kept.pop_back();
	}
	return *kept.front().second;
}

Pattern::Pattern(std::string_view pattern, const RegexFlags &flags) {
	auto translated = WrittenRegex(pattern, flags);
	written = std::move(translated.text);
	preference = translated.preference;
	needs_second = translated.needs_second || IsLargeRegex(written);
	if (!needs_second) {
		// An invalid pattern matches nothing, not even the empty alternative that is added here. PCRE2 says what is wrong, or takes it.
		needs_second = !duckdb_re2::RegexMatch(string(), duckdb_re2::Regex("(?:" + written + ")|"));
	}
	if (needs_second) {
		CompileSecond();
	} else {
		first.emplace(written);
	}
	if (written.find("\\g{") == string::npos) {
		divider = GroupDivider::Of(written);
	}
}

std::optional<idx_t> Pattern::GroupsForEngine() const {
	duckdb_re2::Match match;
	if (needs_second || divider || preference != Preference::FIRST ||
	    !duckdb_re2::RegexMatch(string(), match, duckdb_re2::Regex("(?:" + written + ")|"))) {
		return std::nullopt;
	}
	return match.groups.size() - 1;
}

void Pattern::CompileSecond() const {
	if (second) {
		return;
	}
	int error = 0;
	size_t place = 0;
	// A quantifier that was made possessive would hide the shorter matches.
	const uint32_t options = PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C |
	                         (preference == Preference::SHORTEST ? PCRE2_NO_AUTO_POSSESS : 0);
	second.reset(pcre2_compile_8(reinterpret_cast<PCRE2_SPTR8>(written.data()), written.size(), options, &error, &place, nullptr));
	if (!second) {
		unsigned char message[200];
		pcre2_get_error_message_8(error, message, sizeof(message));
		Fail(failures::INVALID_VALUE, "2201B", "invalid regular expression: " + string(reinterpret_cast<const char *>(message)));
	}
}

namespace {

// Bounds and room for results, once a thread.
struct SecondEngine {
	SecondEngine() : context(pcre2_match_context_create_8(nullptr)) {
		pcre2_set_heap_limit_8(context, HEAP_KB_MAX);
	}
	~SecondEngine() {
		pcre2_match_context_free_8(context);
	}
	pcre2_match_context_8 *context;
};

bool SearchFrom(std::string_view text, idx_t at, duckdb_re2::Match &found, const duckdb_re2::Regex &regex) {
	return duckdb_re2::RegexSearchInternal(text.empty() ? "" : text.data(), text.size(), found, regex.GetRegex(),
	                                       duckdb_re2::RE2::UNANCHORED, at, text.size());
}

idx_t BytesOfMatches(const vector<Match> &matches) {
	return matches.empty() ? 0 : matches.size() * (sizeof(Match) + matches[0].size() * sizeof(Span));
}

[[noreturn]] void FailComplex() {
	Fail("LBX-3006", "54001",
	     "regular expression is too complex for this text\nRepeat fewer parts that can match the same characters.");
}

idx_t AfterEmpty(std::string_view text, idx_t at) {
	return at < text.size() ? NextCharacter(text, at) : at + 1;
}

} // namespace

static thread_local SecondEngine second_engine;

int64_t Pattern::PreferredEnd(std::string_view text, idx_t begin) const {
	if (preference == Preference::FIRST || preference == Preference::UNKNOWN) {
		return -1;
	}
	CompileSecond();
	static thread_local std::unique_ptr<pcre2_match_data_8, void (*)(pcre2_match_data_8 *)> data(pcre2_match_data_create_8(1, nullptr), pcre2_match_data_free_8);
	int states[1024];
	const uint32_t options =
		PCRE2_NO_UTF_CHECK | PCRE2_ANCHORED | (preference == Preference::SHORTEST ? PCRE2_DFA_SHORTEST : 0);
	auto count = pcre2_dfa_match_8(second.get(), reinterpret_cast<PCRE2_SPTR8>(text.data()), text.size(), begin,
	                               options, data.get(), second_engine.context, states, std::size(states));
	return count < 0 ? -1 : static_cast<int64_t>(pcre2_get_ovector_pointer_8(data.get())[1]);
}

vector<Match> Pattern::FindSecond(std::string_view text, idx_t from, idx_t count_max) const {
	auto &engine = second_engine;
	CompileSecond();
	std::unique_ptr<pcre2_match_data_8, void (*)(pcre2_match_data_8 *)> data(pcre2_match_data_create_from_pattern_8(second.get(), nullptr), pcre2_match_data_free_8);
	// Each step may copy the places of all groups.
	pcre2_set_match_limit_8(engine.context, STEPS_MAX / (1 + pcre2_get_ovector_count_8(data.get()) / 16));
	vector<Match> matches;
	while (from <= text.size() && matches.size() < count_max) {
		CheckRunningCall(BytesOfMatches(matches));
		auto count = pcre2_match_8(second.get(), reinterpret_cast<PCRE2_SPTR8>(text.data()), text.size(), from, PCRE2_NO_UTF_CHECK, data.get(), engine.context);
		if (count == PCRE2_ERROR_NOMATCH) {
			break;
		}
		if (count < 0) {
			FailComplex();
		}
		auto places = pcre2_get_ovector_pointer_8(data.get());
		if (auto end = PreferredEnd(text, places[0]); end >= 0 && end != static_cast<int64_t>(places[1])) {
			// The groups of the preferred match. One that looks behind its end is not found again; then the first one
			// stays.
			auto match = [&](idx_t size, idx_t begin, uint32_t options) {
				return pcre2_match_8(second.get(), reinterpret_cast<PCRE2_SPTR8>(text.data()), size, begin, PCRE2_NO_UTF_CHECK | PCRE2_ANCHORED | options, data.get(),
				                     engine.context);
			};
			auto begin = places[0];
			if (match(end, begin, PCRE2_ENDANCHORED | (static_cast<idx_t>(end) < text.size() ? PCRE2_NOTEOL : 0)) < 0) {
				match(text.size(), begin, 0);
			}
		}
		Match match;
		for (uint32_t i = 0; i < pcre2_get_ovector_count_8(data.get()); i++) {
			bool exists = places[2 * i] != PCRE2_UNSET;
			match.push_back(exists ? Span {static_cast<int64_t>(places[2 * i]), static_cast<int64_t>(places[2 * i + 1])} : Span());
		}
		from = match[0].end > match[0].begin ? match[0].end : AfterEmpty(text, match[0].end);
		matches.push_back(std::move(match));
	}
	return matches;
}

// RE2's wrapper has a group without a part in the match at 0, as an empty one that matched there: nothing where the two cannot be told apart.
static std::optional<Match> SpansOf(duckdb_re2::Match &found) {
	Match match;
	for (auto &group : found.groups) {
		Span span {group.position, static_cast<int64_t>(group.position + group.text.size())};
		if (group.text.empty() && group.position == 0 && !match.empty()) {
			if (match[0].begin == 0) {
				return std::nullopt;
			}
			span = Span();
		}
		match.push_back(span);
	}
	return match;
}

vector<Match> Pattern::Find(std::string_view text, idx_t from, idx_t count_max) const {
	if (preference == Preference::UNKNOWN) {
		Fail("LBX-0002", "0A000",
		     "a regular expression with a back reference cannot choose among matches of different lengths\n"
		     "Anchor it with ^ and $, or leave out its alternatives and lazy quantifiers.");
	}
	if (needs_second) {
		return FindSecond(text, from, count_max);
	}
	auto prefers_other = [&](const Span &span) {
		const bool is_longest = preference == Preference::LONGEST && idx_t(span.end) == text.size();
		const auto end = is_longest ? span.end : PreferredEnd(text, span.begin);
		return end >= 0 && end != span.end;
	};
	vector<Match> matches;
	duckdb_re2::Match found;
	for (idx_t at = 0; matches.size() < count_max && SearchFrom(text, at, found, *first); at = matches.back()[0].end) {
		CheckRunningCall(BytesOfMatches(matches));
		auto match = SpansOf(found);
		// Matches that begin earlier may hide others, which only the second engine can begin behind them. The first one misses an empty match at the end.
		if (!match || (count_max > 1 && (*match)[0].begin == (*match)[0].end) ||
		    (*match)[0].begin < static_cast<int64_t>(from) || prefers_other((*match)[0])) {
			return FindSecond(text, from, count_max);
		}
		matches.push_back(std::move(*match));
	}
	return matches;
}

void Pattern::Divide(std::string_view text, Match &match) const {
	if (!divider) {
		return;
	}
	pcre2_set_match_limit_8(second_engine.context, STEPS_MAX / (1 + match.size() / 8));
	if (!divider->Divide(text, match, second_engine.context)) {
		FailComplex();
	}
}

bool Pattern::Matches(std::string_view text) const {
	if (needs_second) {
		return !FindSecond(text, 0, 1).empty();
	}
	duckdb_re2::Match match;
	return duckdb_re2::RegexSearch(string(text), match, *first);
}

} // namespace lbx
