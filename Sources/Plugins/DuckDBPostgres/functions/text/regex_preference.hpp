// PostgreSQL gives a whole pattern one preference: the longest match if it has alternatives at the top, and otherwise
// that of its first quantifier or group that has one. So '.*?(\d+)' ends after one digit, and 'a?.*?x' at the last x.
#pragma once
#include "regex.hpp"

namespace lbx {

// Is told the parts of a pattern from the left.
class PreferenceReader {
public:
	// Anything that a quantifier may follow, but a group.
	void Atom() { levels.back().Next(Preference::FIRST); }
	void BackReference() { has_back_reference = true; }
	void Open(bool is_lookaround) { levels.push_back({is_lookaround}); }
	void Close() {
		if (levels.size() > 1) {
			const auto inner = levels.back().Whole();
			levels.pop_back();
			levels.back().Next(inner, true);
		}
	}
	void Alternative() { has_alternatives = levels.back().has_branches = true; }
	// One that allows several counts.
	void Quantifier(bool is_lazy) {
		// In a?(ab)? the longest match leaves out the first part.
		has_alternatives |= levels.back().ends_with_group && (has_lazy || has_greedy);
		(is_lazy ? has_lazy : has_greedy) = true;
		levels.back().last = is_lazy ? Preference::SHORTEST : Preference::LONGEST;
	}

	// `ends_at_end`: every match reaches the end of the text.
	Preference Result(bool ends_at_end) const {
		if ((!has_alternatives && !(has_lazy && has_greedy)) || (ends_at_end && !levels[0].has_branches)) {
			return Preference::FIRST;
		}
		return has_back_reference ? Preference::UNKNOWN : levels[0].Whole();
	}

private:
	struct Level {
		bool is_lookaround = false;
		bool has_branches = false;
		// Of the first atom that has one, and of the last atom, which a quantifier may yet change.
		Preference first = Preference::FIRST;
		Preference last = Preference::FIRST;
		bool ends_with_group = false;

		void Next(Preference atom, bool is_group = false) {
			ends_with_group = is_group;
			first = first == Preference::FIRST ? last : first;
			last = atom;
		}
		Preference Whole() const {
			if (is_lookaround) {
				return Preference::FIRST;
			}
			return has_branches ? Preference::LONGEST : first == Preference::FIRST ? last : first;
		}
	};

	std::vector<Level> levels = std::vector<Level>(1);
	bool has_alternatives = false, has_lazy = false, has_greedy = false, has_back_reference = false;
};

} // namespace lbx
