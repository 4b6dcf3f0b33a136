// DuckDB's matchers try every place for every wildcard, which takes exponential time for '%a%a%a%a%_b'. Whatever an
// earlier wildcard could take, a later one can too, so it is enough to go back to the last: the work is at most the
// product of the two lengths, and an interrupt ends it.
#include "wildcards.hpp"
#include "../rows.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace duckdb {
// Of the library, whose header for them needs others that it does not ship.
idx_t LowerLength(const char *text, idx_t size);
void LowerCase(const char *text, idx_t size, char *lowered);
bool Glob(const char *text, idx_t size, const char *pattern, idx_t pattern_size, bool allow_question_mark);
} // namespace duckdb

namespace lbx {

using namespace duckdb;

namespace {

constexpr int NO_ESCAPE = -1;

struct LikeSyntax {
	int escape;

	bool IsWildcard(char letter) const { return letter == '%' && escape != '%'; }

	// The byte that the element at `place` needs; -1 if there are several.
	int FirstByte(std::string_view pattern, idx_t place) const {
		auto letter = uint8_t(pattern[place]);
		return letter == '_' || letter == escape ? -1 : letter;
	}

	// Moves over one element of the pattern and what it takes of the text.
	bool Take(std::string_view text, idx_t &at, std::string_view pattern, idx_t &place) const {
		if (uint8_t(pattern[place]) == escape) {
			if (++place == pattern.size()) {
				throw SyntaxException("Like pattern must not end with escape character!");
			}
		} else if (pattern[place] == '_') {
			at = NextCharacter(text, at);
			place++;
			return true;
		}
		return text[at++] == pattern[place++];
	}

	static idx_t Next(std::string_view text, idx_t at) { return NextCharacter(text, at); }
};

// Each element takes one byte, and DuckDB says whether it does.
struct GlobSyntax {
	static bool IsWildcard(char letter) { return letter == '*'; }
	static int FirstByte(std::string_view, idx_t) { return -1; }

	static bool Take(std::string_view text, idx_t &at, std::string_view pattern, idx_t &place) {
		auto begin = place;
		place = std::min(EndOf(pattern, place), idx_t(pattern.size()));
		return Glob(text.data() + at++, 1, pattern.data() + begin, place - begin, true);
	}

	static idx_t EndOf(std::string_view pattern, idx_t place) {
		if (pattern[place] != '[') {
			return place + 1 + (pattern[place] == '\\');
		}
		place += 1 + (pattern.substr(place + 1, 1) == "!");
		for (auto first = place; place < pattern.size() && (pattern[place] != ']' || place == first);) {
			place += pattern.substr(place + 1, 1) == "-" ? 3 : 1;
		}
		return place + 1;
	}

	static idx_t Next(std::string_view, idx_t at) { return at + 1; }
};

template <class SYNTAX>
bool MatchesWildcards(std::string_view text, std::string_view pattern, const SYNTAX &syntax, ExpressionState &state) {
	// Both begin again here after a mismatch; 0 before the first wildcard.
	idx_t retry_place = 0, retry_at = 0;
	idx_t at = 0, place = 0, retries = 0;
	while (at < text.size()) {
		if (place < pattern.size() && syntax.IsWildcard(pattern[place])) {
			retry_place = ++place;
			retry_at = at;
			if (place == pattern.size()) {
				return true;
			}
			continue;
		}
		if (place < pattern.size() && syntax.Take(text, at, pattern, place)) {
			continue;
		}
		if (retry_place == 0) {
			return false;
		}
		if (++retries % 16 == 0) {
			StopIfCancelled(&state);
		}
		retry_at = syntax.Next(text, retry_at);
		if (auto wanted = syntax.FirstByte(pattern, retry_place); wanted >= 0) {
			retry_at = std::min(text.find(char(wanted), retry_at), text.size());
		}
		at = retry_at;
		place = retry_place;
	}
	while (place < pattern.size() && syntax.IsWildcard(pattern[place])) {
		place++;
	}
	return place == pattern.size();
}

std::string_view LoweredInto(string &buffer, std::string_view text) {
	buffer.resize(LowerLength(text.data(), text.size()));
	LowerCase(text.data(), text.size(), buffer.data());
	return buffer;
}

// (text, pattern [, escape])
template <bool IGNORES_CASE, bool IS_NEGATED>
void RunLike(DataChunk &input, ExpressionState &state, Vector &result) {
	string text, pattern;
	auto matches = [&](const Row &row) {
		auto escape = row.Count() > 2 ? row.Text(2) : std::string_view();
		if (escape.size() > 1) {
			throw SyntaxException("Invalid escape string. Escape string must be empty or one character.");
		}
		LikeSyntax syntax{escape.empty() ? NO_ESCAPE : uint8_t(escape[0])};
		return IS_NEGATED != MatchesWildcards(IGNORES_CASE ? LoweredInto(text, row.Text(0)) : row.Text(0),
		                                      IGNORES_CASE ? LoweredInto(pattern, row.Text(1)) : row.Text(1), syntax,
		                                      state);
	};
	RunRows(input, result, matches, false, &state);
}

void RunGlob(DataChunk &input, ExpressionState &state, Vector &result) {
	auto matches = [&](const Row &row) { return MatchesWildcards(row.Text(0), row.Text(1), GlobSyntax(), state); };
	RunRows(input, result, matches, false, &state);
}

void ReplaceMatcher(ClientContext &context, const char *name, scalar_function_t body) {
	auto &entry = Catalog::GetEntry<ScalarFunctionCatalogEntry>(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, name);
	for (auto &function : entry.functions.functions) {
		// For a column of ASCII it would put DuckDB's matcher back.
		function.SetStatisticsCallback(nullptr);
		function.SetFunctionCallback(
			[body, general = function.GetFunctionCallback()](DataChunk &input, ExpressionState &state, Vector &result) {
				// A constant pattern without _ was bound as the texts to search for, one after the other.
				return (state.expr.Cast<BoundFunctionExpression>().bind_info ? general : body)(input, state, result);
			});
	}
}

} // namespace

void BoundWildcards(ClientContext &context) {
	for (auto name : {"~~", "like_escape"}) {
		ReplaceMatcher(context, name, RunLike<false, false>);
	}
	for (auto name : {"!~~", "not_like_escape"}) {
		ReplaceMatcher(context, name, RunLike<false, true>);
	}
	for (auto name : {"~~*", "ilike_escape"}) {
		ReplaceMatcher(context, name, RunLike<true, false>);
	}
	for (auto name : {"!~~*", "not_ilike_escape"}) {
		ReplaceMatcher(context, name, RunLike<true, true>);
	}
	ReplaceMatcher(context, "~~~", RunGlob);
}

} // namespace lbx
