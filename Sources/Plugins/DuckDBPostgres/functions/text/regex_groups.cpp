#include "regex_groups.hpp"
#include "../running_call.hpp"

#define PCRE2_CODE_UNIT_WIDTH 8
#include <pcre2.h>

#include <bitset>
#include <unordered_set>

namespace lbx {

using namespace duckdb;

// Writes each group (x)+ as (START((?:x)ROUND)+END), where the capitals are callouts.
class GroupDivider::Reader {
public:
	Reader(const string &written, GroupDivider &divider) : written(written), divider(divider) {}

	// The marked pattern, or nothing where it is not needed.
	std::optional<string> Read(bool is_round) {
		at = written.find(')') + 1;
		options = written.substr(0, at);
		marked = options + "(?:";
		Branches(0);
		marked += ')';
		Mark(Callout::LAST, 0);
		const bool may_differ = has_overlap || is_round || !divider.repeats.empty();
		return may_differ && !divider.captures.empty() ? std::optional<string>(marked) : std::nullopt;
	}

private:
	static constexpr idx_t DEPTH_MAX = 250; // PCRE2's own

	void Mark(Callout::Kind kind, idx_t piece) {
		marked += "(?C)";
		divider.callouts[marked.size()] = {kind, piece};
	}

	void CopyThrough(size_t last) {
		const auto end = std::min(last, written.size() - 1) + 1;
		marked.append(written, at, end - at);
		plain.append(written, at, end - at);
		at = end;
	}

	// Up to the closing parenthesis. Their preference: the longest for several, and otherwise the first that a part
	// has.
	Preference Branches(idx_t depth) {
		std::bitset<256> initials;
		bool are_distinct = NoteInitial(initials), has_several = false;
		Preference whole = Preference::FIRST, run = Preference::FIRST;
		while (at < written.size() && written[at] != ')') {
			const idx_t captures = divider.captures.size();
			if (written[at] == '|') {
				CopyThrough(at);
				has_several = true;
				are_distinct = NoteInitial(initials) && are_distinct;
				run = Preference::FIRST;
				continue;
			}
			const bool is_group = written[at] == '(' && depth < DEPTH_MAX;
			const Preference part = is_group ? Group(depth + 1, run) : Atom();
			// In (a?(ab)?) the whole is longest where its first part is not.
			const bool is_own_piece = depth == 0 && divider.captures.size() > captures;
			has_overlap |= is_group && !is_own_piece && lookarounds == 0 && part != Preference::FIRST &&
			               (depth > 0 ? whole : run) != Preference::FIRST;
			whole = Either(whole, part);
			run = divider.captures.size() > captures ? Preference::FIRST : Either(run, part);
		}
		has_overlap = has_overlap || (has_several && !are_distinct && lookarounds == 0);
		return has_several ? Preference::LONGEST : whole;
	}

	static Preference Either(Preference first, Preference second) {
		return first == Preference::FIRST ? second : first;
	}

	// Whether a branch must begin with an ASCII character that no earlier one begins with.
	bool NoteInitial(std::bitset<256> &initials) const {
		const auto letter = static_cast<unsigned char>(std::tolower(static_cast<unsigned char>(written[at])));
		if (letter > 127 || strchr("\\[().^$|", letter) || strchr("*?{", written[at + 1]) || initials[letter]) {
			return false;
		}
		initials[letter] = true;
		return true;
	}

	Preference Atom() {
		auto last = at;
		if (written[at] == '\\') {
			const bool has_braces = at + 2 < written.size() && strchr("px", written[at + 1]) && written[at + 2] == '{';
			last = has_braces ? written.find('}', at) : at + 1;
		} else if (written[at] == '[') {
			for (last++; last < written.size() && written[last] != ']'; last++) {
				last = written[last] == '[' ? std::min(written.find(']', last), written.size())
				                            : last + (written[last] == '\\');
			}
		}
		CopyThrough(last);
		return Quantifier();
	}

	// Copies it, if there is one.
	Preference Quantifier() {
		const char letter = written[at];
		const auto last = letter == '{' ? written.find_first_not_of("0123456789,", at + 1) : at;
		if (letter == '{' ? last == string::npos || written[last] != '}' : !letter || !strchr("*+?", letter)) {
			return Preference::FIRST;
		}
		const bool is_fixed = letter == '{' && written.find(',', at) > last;
		const bool is_lazy = written[last + 1] == '?';
		CopyThrough(last + is_lazy);
		return is_fixed ? Preference::FIRST : is_lazy ? Preference::SHORTEST : Preference::LONGEST;
	}

	Preference Group(idx_t depth, Preference before) {
		const bool is_capture = written[at + 1] != '?';
		if (lookarounds > 0 || (!is_capture && written[at + 2] != ':')) {
			Lookaround(depth, is_capture);
			return Preference::FIRST;
		}
		const idx_t place = divider.pieces.size(), captures = divider.captures.size();
		const idx_t repeats = divider.repeats.size(), start = at, plain_start = plain.size();
		divider.pieces.push_back({++groups});
		plain += "(?:";
		marked += '(';
		Mark(Callout::START, place);
		marked += is_capture ? "((?:" : "(?:(?:";
		if (is_capture) {
			divider.captures.push_back(++groups);
		}
		at += is_capture ? 1 : 3;
		const Preference inside = Branches(depth);
		marked += ')';
		Mark(Callout::ROUND, place);
		CopyThrough(at);
		auto &piece = divider.pieces[place];
		piece.is_unbounded = written[at] == '*' || written[at] == '+';
		const bool is_repeated = piece.is_unbounded || written[at] == '{';
		const string group = written.substr(start, at - start), plain_group = plain.substr(plain_start);
		const size_t quantifier = at;
		piece.is_placed = divider.captures.size() > captures;
		piece.before = before;
		piece.own = Either(Quantifier(), inside);
		Mark(Callout::END, place);
		marked += ')';
		for (idx_t inner = place + 1; is_repeated && inner < divider.pieces.size(); inner++) {
			divider.pieces[inner].is_placed = false;
			divider.pieces[inner].is_unbounded &= piece.is_unbounded;
		}
		if (at > quantifier && is_repeated) {
			divider.repeats.resize(repeats);
			if (piece.is_placed && inside != Preference::FIRST) {
				AddRepeat({place, captures, divider.captures.size() - captures}, group, plain_group,
				          written.substr(quantifier, at - quantifier));
			}
		}
		return piece.own;
	}

	// `plain_group` is the group without captures.
	void AddRepeat(Repeat repeat, const string &group, const string &plain_group, const string &quantifier) {
		const auto number = [&](size_t from) { return std::atoi(quantifier.c_str() + from); };
		const int least = quantifier[0] == '{' ? number(1) : quantifier[0] == '+';
		repeat.is_optional = least == 0;
		if (repeat.is_optional) {
			// The engines' rounds are the longest too, if they are sequences of single characters.
			if (group.find_first_of("(|", 1) == string::npos) {
				return;
			}
			repeat.pattern = options + "(" + group + ")" + plain_group + "*";
		} else {
			const size_t comma = quantifier.find(',');
			const bool is_fixed = quantifier[0] == '{' && comma == string::npos;
			const int most = comma == string::npos ? 0 : number(comma + 1);
			const string fewer = "{" + std::to_string(least - 1) +
			                     (is_fixed   ? "}"
			                      : most > 0 ? "," + std::to_string(most - 1) + "}"
			                                 : ",}");
			repeat.pattern = options + plain_group + (fewer == "{0,}" ? "*" : fewer) +
			                 (quantifier.back() == '?' ? "?(" : "(") + group + ")";
		}
		divider.repeats.push_back(std::move(repeat));
	}

	// It, or a group inside one, is copied as it is.
	void Lookaround(idx_t depth, bool is_capture) {
		if (is_capture) {
			divider.captures.push_back(++groups);
		}
		CopyThrough(is_capture ? at : at + 2);
		plain += is_capture ? "?:" : "";
		lookarounds++;
		Branches(depth);
		lookarounds--;
		CopyThrough(at);
		Quantifier();
	}

	const string &written;
	GroupDivider &divider;
	string options;
	string marked;
	// What has been read, without captures.
	string plain;
	size_t at = 0;
	uint32_t groups = 0;
	idx_t lookarounds = 0;
	bool has_overlap = false;
};

std::shared_ptr<const GroupDivider> GroupDivider::Of(const string &written, bool is_round) {
	auto divider = std::make_shared<GroupDivider>();
	const auto marked = Reader(written, *divider).Read(is_round);
	if (!marked) {
		return nullptr;
	}
	for (auto &repeat : divider->repeats) {
		repeat.divider = Of(repeat.pattern, true);
	}
	int error = 0;
	size_t place = 0;
	const uint32_t options = PCRE2_UTF | PCRE2_DOLLAR_ENDONLY | PCRE2_NEVER_BACKSLASH_C | PCRE2_NO_AUTO_POSSESS;
	divider->code.reset(pcre2_compile_8(reinterpret_cast<PCRE2_SPTR8>(marked->data()), marked->size(), options, &error,
	                                    &place, nullptr),
	                    pcre2_code_free_8);
	return divider;
}

// Boundary 2n is the start of piece n, and 2n + 1 its end.
struct GroupDivider::Search {
	static constexpr idx_t NO_BOUNDARY = idx_t(-1);

	const GroupDivider &divider;
	const size_t end;
	// Of the best division so far, as PCRE2 gives them.
	vector<size_t> places;
	// It must lie further in its direction, and those before it where they are.
	idx_t moved = NO_BOUNDARY;
	// Rounds that have ended at a byte. What follows one has been tried, and doing so again takes exponential time.
	std::unordered_set<uint64_t> rounds;

	size_t PlaceOf(idx_t boundary) const { return places[2 * divider.pieces[boundary / 2].number + boundary % 2]; }

	// Whether a place is a better one for the boundary that is moved.
	bool Improves(size_t place) const {
		const auto &piece = divider.pieces[moved / 2];
		const Preference preference = moved % 2 ? piece.own : piece.before;
		if (!piece.is_placed || preference == Preference::FIRST || PlaceOf(moved) == PCRE2_UNSET) {
			return false;
		}
		return preference == Preference::LONGEST ? place > PlaceOf(moved) : place < PlaceOf(moved);
	}

	bool Allows(const pcre2_callout_block_8 &block) {
		const auto callout = divider.callouts.at(block.pattern_position);
		const size_t here = block.current_position;
		if (callout.kind == Callout::LAST) {
			const uint32_t number = moved == NO_BOUNDARY ? 0 : divider.pieces[moved / 2].number;
			return here == end &&
			       (number == 0 || (number < block.capture_top && block.offset_vector[2 * number] != PCRE2_UNSET));
		}
		if (here > end) {
			return false;
		}
		if (callout.kind == Callout::ROUND) {
			return !divider.pieces[callout.piece].is_unbounded ||
			       rounds.insert(uint64_t(here) << 16 | callout.piece).second;
		}
		const idx_t boundary = 2 * callout.piece + (callout.kind == Callout::END);
		if (moved == NO_BOUNDARY || boundary > moved || !divider.pieces[callout.piece].is_placed) {
			return true;
		}
		return boundary == moved ? Improves(here) : here == PlaceOf(boundary);
	}

	static int Call(pcre2_callout_block_8 *block, void *search) noexcept {
		try {
			return static_cast<Search *>(search)->Allows(*block) ? 0 : 1;
		} catch (const std::exception &) {
			return PCRE2_ERROR_CALLOUT;
		}
	}
};

bool GroupDivider::Repeat::DivideRounds(std::string_view text, Span span, Match &match,
                                        pcre2_match_context_8 *context) const {
	while (!is_optional || span.begin < span.end) {
		Match round(divider->captures.size() + 1);
		round[0] = span;
		if (!divider->Divide(text, round, context)) {
			return false;
		}
		if (round[1].end == span.end) {
			std::copy_n(round.begin() + 2, count, match.begin() + 1 + first);
		}
		if (round[1].end == span.end || round[1].end <= span.begin) {
			break;
		}
		span.begin = round[1].end;
	}
	return true;
}

bool GroupDivider::Divide(std::string_view text, Match &match, pcre2_match_context_8 *context) const {
	if (!code) {
		return false;
	}
	std::unique_ptr<pcre2_match_data_8, void (*)(pcre2_match_data_8 *)> data(
		pcre2_match_data_create_from_pattern_8(code.get(), nullptr), pcre2_match_data_free_8);
	Search search{*this, static_cast<size_t>(match[0].end)};
	bool is_within_limits = true;
	auto find = [&] {
		CheckRunningCall();
		search.rounds.clear();
		pcre2_set_callout_8(context, Search::Call, &search);
		const int count =
			pcre2_match_8(code.get(), reinterpret_cast<PCRE2_SPTR8>(text.empty() ? "" : text.data()), text.size(),
		                  match[0].begin, PCRE2_NO_UTF_CHECK | PCRE2_ANCHORED, data.get(), context);
		pcre2_set_callout_8(context, nullptr, nullptr);
		is_within_limits = count > 0 || count == PCRE2_ERROR_NOMATCH;
		if (count > 0) {
			const auto found = pcre2_get_ovector_pointer_8(data.get());
			search.places.assign(found, found + 2 * pcre2_get_ovector_count_8(data.get()));
		}
		return count > 0;
	};
	if (!find()) {
		return is_within_limits;
	}
	for (search.moved = 0; search.moved < 2 * pieces.size() && is_within_limits; search.moved++) {
		while ((search.Improves(match[0].begin) || search.Improves(search.end)) && find()) {
			// Each match that is found has the boundary further on.
		}
	}
	auto span_of = [&](uint32_t number) {
		const size_t begin = search.places[2 * number], end = search.places[2 * number + 1];
		return begin == PCRE2_UNSET ? Span() : Span{static_cast<int64_t>(begin), static_cast<int64_t>(end)};
	};
	for (idx_t i = 0; i < captures.size(); i++) {
		match[i + 1] = span_of(captures[i]);
	}
	for (auto &repeat : repeats) {
		const Span span = span_of(pieces[repeat.piece].number);
		is_within_limits = is_within_limits && (!span.Exists() || repeat.DivideRounds(text, span, match, context));
	}
	return is_within_limits;
}

} // namespace lbx
