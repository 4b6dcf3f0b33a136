// Texts into lexemes. One pattern finds the tokens; words of letters alone are stemmed or are stop words, all others are only put into lower case.
#include "search.hpp"
#include "../running_call.hpp"

#include <libstemmer.h>
#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

namespace duckdb {
// Of the library, whose header for them needs one that it does not ship.
idx_t LowerLength(const char *text, idx_t length);
void LowerCase(const char *text, idx_t length, char *result);
} // namespace duckdb

namespace lbx {

namespace {

// The Snowball project's English stop words (BSD licence), as PostgreSQL has them.
constexpr std::string_view STOP_WORDS =
	" a about above after again against all am an and any are as at be because been before being below between both but by can did do does doing don down"
	" during each few for from further had has have having he her here hers herself him himself his how i if in into is it its itself just me more most my"
	" myself no nor not now of off on once only or other our ours ourselves out over own s same she should so some such t than that the their theirs them"
	" themselves then there these they this those through to too under until up very was we were what when where which while who whom why will with you your"
	" yours yourself yourselves"
	" ";

// Groups of the pattern. What may fail after it has read far is bounded, so that the time is linear in the text.
enum Token { MARKUP = 1, HOST, PATH, WORD };
constexpr const char *TOKENS = R"(
	( </?[A-Za-z_:!?][^<>]{0,2000}+> | &[A-Za-z\#]\w{0,30}+; | [A-Za-z]++:// )
	| (?&name) (?: [-_.] (?&name) ){0,16}+ @ (?&host)
	| ( (?&host) ) ( /[^\s<>"]++ )?
	| \d++ (?: \.\d++ ){2,16}+ | [-+]?\d++ (?: \.\d++ )? [eE][-+]?\d++ | [-+]?\d++\.\d++ | [-+]\d++
	| (?: (?&name)? / | \d*+[A-Za-z] (?&name)? \. ) \w[\w-]*+ (?: [./]\w[\w-]*+ ){0,32}+
	| ( (?&word) (?: - (?&word) ){0,32}+ )
	| \d++
	(?(DEFINE)
		(?<name> [A-Za-z0-9]++ )
		(?<host> (?: (?&name) [-_.] ){0,16} (?&name) \. [A-Za-z]{2,}+ (?!\d) (?: :\d++ )? )
		(?<word> \d*+ \p{L} [\p{L}\p{M}\d]*+ )))";

const pcre2_code *TokenPattern() {
	static const auto pattern = [] {
		int error;
		size_t place;
		auto made = pcre2_compile(reinterpret_cast<PCRE2_SPTR>(TOKENS), PCRE2_ZERO_TERMINATED, PCRE2_UTF | PCRE2_EXTENDED, &error, &place, nullptr);
		pcre2_jit_compile(made, PCRE2_JIT_COMPLETE);
		return made;
	}();
	return pattern;
}

string Lowered(std::string_view token) {
	string lower(duckdb::LowerLength(token.data(), token.size()), ' ');
	duckdb::LowerCase(token.data(), token.size(), lower.data());
	return lower;
}

string EnglishStem(const string &word) {
	static thread_local const std::unique_ptr<sb_stemmer, void (*)(sb_stemmer *)> stemmer(sb_stemmer_new("english", "UTF_8"), sb_stemmer_delete);
	if (word.find_first_of("0123456789") != string::npos) {
		return word;
	}
	if (STOP_WORDS.find(" " + word + " ") != string::npos) {
		return string();
	}
	auto stem = stemmer ? sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol *>(word.data()), word.size()) : nullptr;
	if (!stem) {
		throw std::bad_alloc();
	}
	return string(reinterpret_cast<const char *>(stem), sb_stemmer_length(stemmer.get()));
}

bool IsEnglish(std::string_view configuration) {
	auto name = duckdb::StringUtil::Replace(Lowered(configuration), "pg_catalog.", "");
	if (name != "english" && name != "simple") {
		Fail(failures::INVALID_OPTION, "42704", "text search configuration \"" + name + "\" does not exist\nThere are english and simple.");
	}
	return name == "english";
}

} // namespace

vector<string> Lexemes(std::string_view configuration, std::string_view text, vector<TokenPlace> *places) {
	static constexpr size_t TOKEN_BYTES_MAX = 2046;
	static constexpr size_t TOKENS_MAX = 1 << 20;
	bool is_english = IsEnglish(configuration);
	std::unique_ptr<pcre2_match_data, void (*)(pcre2_match_data *)> match(pcre2_match_data_create_from_pattern(TokenPattern(), nullptr), pcre2_match_data_free);
	auto bounds = pcre2_get_ovector_pointer(match.get());
	vector<string> lexemes;
	for (size_t at = 0; at < text.size(); at = bounds[1]) {
		CheckRunningCall();
		auto count = pcre2_match(TokenPattern(), reinterpret_cast<PCRE2_SPTR>(text.data()), text.size(), at, PCRE2_NO_UTF_CHECK, match.get(), nullptr);
		if (count == PCRE2_ERROR_NOMATCH) {
			break;
		}
		if (count < 0 || lexemes.size() > TOKENS_MAX) {
			Fail(failures::OUT_OF_RANGE, "54000", "string is too long for tsvector\nSearch its parts.");
		}
		auto group = [&](int i) { return Lowered(text.substr(bounds[2 * i], bounds[2 * i + 1] - bounds[2 * i])); };
		auto last = count - 1;
		if (places && last == MARKUP && text[bounds[0]] == '<') {
			places->push_back({bounds[0], bounds[1], -1});
		}
		if (last == MARKUP || bounds[1] - bounds[0] > TOKEN_BYTES_MAX) {
			continue;
		}
		// An address and a word with hyphens are followed by their parts.
		vector<string> tokens{group(0)};
		auto parts = last == PATH ? vector<string>{group(HOST), group(PATH)} : last == WORD ? duckdb::StringUtil::Split(tokens[0], '-') : tokens;
		if (parts.size() > 1) {
			tokens.insert(tokens.end(), parts.begin(), parts.end());
		}
		for (size_t part = 0, begin = bounds[0]; places && part < parts.size(); part++) {
			auto end = part + 1 == parts.size() ? bounds[1] : last == PATH ? bounds[2 * PATH] : text.find('-', begin);
			places->push_back({begin, end, static_cast<int64_t>(lexemes.size() + tokens.size() - parts.size() + part)});
			begin = end + (last == WORD);
		}
		for (auto &token : tokens) {
			lexemes.push_back(last == WORD && is_english ? EnglishStem(token) : token);
		}
	}
	return lexemes;
}

} // namespace lbx
