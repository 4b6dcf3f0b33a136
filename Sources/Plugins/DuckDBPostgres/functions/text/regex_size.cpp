// What RE2 would have to build for a pattern. It keeps the places of all groups for each state that it is in, and orders its states by comparing their ways,
// so that a pattern of some kilobytes can take gigabytes and minutes, where nobody can cancel it. Such patterns run on PCRE2, whose steps and memory
// are counted.
#include "regex_syntax.hpp"

#include <cctype>

namespace lbx {

using namespace duckdb;

namespace {

constexpr idx_t GROUPS_MAX = 64;
constexpr double STATES_MAX = 2000;
constexpr double WIDE_STATES = 100; // a class of Unicode, byte by byte

// Reads what RegexReader writes.
class RegexMeter {
public:
	explicit RegexMeter(std::string_view text) : text(text), levels(1) {}

	bool IsLarge() {
		while (at < text.size()) {
			Step(text[at++]);
		}
		while (levels.size() > 1) {
			Close();
		}
		return groups > GROUPS_MAX || levels[0].states + levels[0].last > STATES_MAX;
	}

private:
	struct Level {
		double states = 0;
		double last = 0; // of what a repetition would repeat
	};

	void Add(double states) {
		auto &level = levels.back();
		level.states += level.last;
		level.last = states;
	}

	void Close() {
		auto inner = levels.back();
		levels.pop_back();
		Add(inner.states + inner.last + 1);
	}

	void Step(char letter) {
		if (letter == '\\') {
			Add(Escape() ? WIDE_STATES : 1);
		} else if (letter == '[') {
			Add(Bracket());
		} else if (letter == '(') {
			groups += at < text.size() && text[at] != '?';
			levels.emplace_back();
		} else if (letter == ')' && levels.size() > 1) {
			Close();
		} else if (letter == '{') {
			Repeat();
		} else if (letter != '*' && letter != '+' && letter != '?' && letter != '|') {
			Add(1);
		}
	}

	// Behind a backslash. Whether it is a class of Unicode.
	bool Escape() {
		auto letter = at < text.size() ? text[at++] : ' ';
		if (at < text.size() && text[at] == '{' && (letter == 'x' || letter == 'p' || letter == 'g')) {
			at = std::min(text.find('}', at), text.size() - 1) + 1;
		}
		return letter == 'p';
	}

	double Bracket() {
		double states = 1;
		while (at < text.size() && text[at] != ']') {
			if (text.substr(at, 2) == "[:") {
				at = std::min(text.find(":]", at), text.size() - 2) + 2;
			} else if (text[at++] == '\\' && Escape()) {
				states = WIDE_STATES;
			}
		}
		at++;
		return states;
	}

	// {2}, {2,} and {2,5}: a state for each time.
	void Repeat() {
		double times = 0, most = 1;
		for (; at < text.size() && text[at] != '}'; at++) {
			times = std::isdigit(static_cast<unsigned char>(text[at])) ? times * 10 + (text[at] - '0') : 0;
			most = std::max(most, times);
		}
		at++;
		levels.back().last *= most;
	}

	std::string_view text;
	idx_t at = 0;
	idx_t groups = 0;
	vector<Level> levels;
};

} // namespace

bool IsLargeRegex(std::string_view written) {
	return RegexMeter(written).IsLarge();
}

} // namespace lbx
