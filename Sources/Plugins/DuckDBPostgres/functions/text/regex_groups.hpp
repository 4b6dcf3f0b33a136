// One match may be divided among a pattern's groups in several ways. Both engines take the first alternative that leads
// to a match. PostgreSQL makes each part as long as it can be, from the left and from the outside:
//
//   'abcd' by (a|ab)(c|bcd)(d*)    the engines: a, bcd, ''    PostgreSQL: ab, c, d
//
// So each boundary of a group is in turn moved to the right, while PCRE2 finds the same match with that boundary later
// and the earlier ones unchanged; to the left, for a lazy part. Callouts at the boundaries reject all other paths.
#pragma once
#include "regex.hpp"

#include <unordered_map>

typedef struct pcre2_real_match_context_8 pcre2_match_context_8;

namespace lbx {

class GroupDivider {
public:
	// For a pattern in the engines' syntax, without back references. Null where the order of alternatives cannot
	// matter.
	static std::shared_ptr<const GroupDivider> Of(const string &written);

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
		// Under * or +.
		bool is_unbounded = false;
	};
	struct Callout {
		enum Kind : uint8_t { START, END, ROUND, LAST } kind;
		idx_t piece;
	};

	vector<Piece> pieces;
	// The numbers that the pattern's own captures have in the marked pattern.
	vector<uint32_t> captures;
	// By the byte of the marked pattern that follows each.
	std::unordered_map<size_t, Callout> callouts;
	std::shared_ptr<pcre2_code_8> code;
};

} // namespace lbx
