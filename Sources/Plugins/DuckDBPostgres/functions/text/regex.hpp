// Regular expressions as PostgreSQL writes them, on two engines. RE2's time is bounded by the text whatever the pattern; what it lacks (looking
// ahead and behind, back references, the ends of words), and patterns that would be large there, run on PCRE2, whose steps are counted.
#pragma once
#include "../rows.hpp"

#include "duckdb/common/re2_regex.hpp"

#include <memory>

typedef struct pcre2_real_code_8 pcre2_code_8;

namespace lbx {

// The letters that follow a pattern: i, c, g, n, m, s, p, w, x and q.
struct RegexFlags {
	bool ignores_case = false;
	bool dot_all = true;    // . and [^x] match the end of a line
	bool has_lines = false; // ^ and $ match at lines
	bool is_literal = false;
	bool is_extended = false;
	bool is_global = false;

	static RegexFlags Read(std::string_view letters);
	// Throws 22023 for a letter that PostgreSQL does not know.
	void Add(char letter);
};

// Bytes of a text. A group that took no part in a match has none.
struct Span {
	int64_t begin = -1;
	int64_t end = -1;
	bool Exists() const {
		return begin >= 0;
	}
};
// The whole match, then its groups.
using Match = vector<Span>;

// Which of the matches that begin at one place PostgreSQL takes. Both engines take the first that they find, and FIRST
// says that this is the same. UNKNOWN is for a pattern with back references, of which they can find no other.
enum class Preference : uint8_t { FIRST, LONGEST, SHORTEST, UNKNOWN };

class GroupDivider;

class Pattern {
public:
	// Compiled patterns are kept a thread, so the reference is valid until the thread asks for another one. Throws 2201B.
	static const Pattern &Of(std::string_view pattern, const RegexFlags &flags = RegexFlags());

	bool Matches(std::string_view text) const;
	// All matches from the byte `from` on, from the left; at most `count_max` of them.
	vector<Match> Find(std::string_view text, idx_t from = 0, idx_t count_max = idx_t(-1)) const;
	// For a match whose groups are read: Find gives those of the first alternatives that fit, and this PostgreSQL's.
	void Divide(std::string_view text, Match &match) const;
	// The pattern for the engine's own functions; empty where RE2 does not do it.
	const string &ForEngine() const {
		return needs_second ? nothing : written;
	}
	// The number of groups, where the engine's first match is PostgreSQL's too.
	std::optional<idx_t> GroupsForEngine() const;

private:
	Pattern(std::string_view pattern, const RegexFlags &flags);
	void CompileSecond() const;
	vector<Match> FindSecond(std::string_view text, idx_t from, idx_t count_max) const;
	// Where the preferred match that begins at a byte ends; -1 where that is the first, or cannot be told.
	int64_t PreferredEnd(std::string_view text, idx_t begin) const;

	struct Free {
		void operator()(pcre2_code_8 *code) const;
	};

	static const string nothing;
	string written; // in the syntax that both engines share
	bool needs_second = false;
	Preference preference = Preference::FIRST;
	std::optional<duckdb_re2::Regex> first;
	mutable std::unique_ptr<pcre2_code_8, Free> second;
	std::shared_ptr<const GroupDivider> divider;
};

} // namespace lbx
