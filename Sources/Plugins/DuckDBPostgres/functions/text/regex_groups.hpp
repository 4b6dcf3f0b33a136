// One match may be divided among a pattern's groups in several ways. Both engines take the first alternative that leads
// to a match. PostgreSQL makes each part as long as it can be, from the left and from the outside:
//
//   'abcd' by (a|ab)(c|bcd)(d*)    the engines: a, bcd, ''    PostgreSQL: ab, c, d
//
// So each boundary of a group is in turn moved to the right, while PCRE2 finds the same match with that boundary later
// and the earlier ones unchanged; to the left, for a lazy part. Callouts at the boundaries reject all other paths.
//
// A repeated group captures its last round, which a divider of its own finds: x+ is divided as (?:x)*(x), and x* as
// (x)(?:x)*, again and again up to the end.
#pragma once
#include "regex.hpp"

#include <unordered_map>

typedef struct pcre2_real_match_context_8 pcre2_match_context_8;

namespace lbx {

class GroupDivider {
public:
	// For a pattern in the engines' syntax, without back references. Null where the engines' groups are
	// PostgreSQL's. `is_round` for the pattern of a Repeat, which no engine has matched.
	static std::shared_ptr<const GroupDivider> Of(const string &written, bool is_round = false);

	// Gives a match PostgreSQL's groups. False if that takes more than the context's limits allow.
	bool Divide(std::string_view text, Match &match, pcre2_match_context_8 *context) const;

private:
	class Reader;
	struct Search;

	// A group with its quantifier. It is a capture of the marked pattern.
	struct Piece {
		uint32_t number;
		// It has or is a capture, and nothing around it is repeated.
		bool is_placed = false;
		// Of what stands between the placed piece before it and itself, and its own. FIRST is for a fixed length.
		Preference before = Preference::FIRST;
		Preference own = Preference::FIRST;
		// Under * or +, and under no count, so what may follow a round depends only on where it ends.
		bool is_unbounded = false;
	};
	// A placed piece that is repeated.
	struct Repeat {
		idx_t piece;
		// Its captures, as places in `captures`.
		idx_t first, count;
		// Whether it may have no round; then its rounds are found from the left.
		bool is_optional;
		// Its first capture is one round, and the piece's captures follow.
		string pattern;
		std::shared_ptr<const GroupDivider> divider;

		// Gives the match the captures of the last round in the span.
		bool DivideRounds(std::string_view text, Span span, Match &match, pcre2_match_context_8 *context) const;
	};
	struct Callout {
		enum Kind : uint8_t { START, END, ROUND, LAST } kind;
		idx_t piece;
	};

	vector<Piece> pieces;
	vector<Repeat> repeats;
	// The numbers that the pattern's own captures have in the marked pattern.
	vector<uint32_t> captures;
	// By the byte of the marked pattern that follows each.
	std::unordered_map<size_t, Callout> callouts;
	std::shared_ptr<pcre2_code_8> code;
};

} // namespace lbx
