// A pattern is read once from the left. Letters, digits and blanks have PostgreSQL's extent, which is Unicode's; \b is a backspace there, and
// the ends of words are \m, \M and \y.
#include "regex_syntax.hpp"
#include "regex_preference.hpp"

#include <cctype>

namespace lbx {

using namespace duckdb;

namespace {

constexpr const char *WORD = "\\pL\\pN_";
constexpr const char *WORD_BEGINS = "(?<![\\pL\\pN_])(?=[\\pL\\pN_])";
constexpr const char *WORD_ENDS = "(?<=[\\pL\\pN_])(?![\\pL\\pN_])";

[[noreturn]] void FailPattern(const string &what) {
	Fail(failures::INVALID_VALUE, "2201B", "invalid regular expression: " + what);
}

class RegexReader {
public:
	RegexReader(std::string_view pattern, RegexFlags flags) : pattern(pattern), flags(flags) {
	}

	RegexText Read() {
		ReadDirector();
		while (at < pattern.size()) {
			if (flags.is_literal) {
				AppendLetter(pattern[at++]);
			} else {
				Step();
			}
		}
		auto options = string(flags.dot_all ? "s" : "") + (flags.has_lines ? "m" : "") + (flags.ignores_case ? "i" : "-i");
		bool ends_at_end = !flags.has_lines && last_anchor + 1 == pattern.size();
		return {"(?" + options + ")" + result, needs_second, preference.Result(ends_at_end)};
	}

private:
	// ***=, ***: and (?letters) at the very beginning.
	void ReadDirector() {
		if (flags.is_literal) {
			return;
		}
		if (pattern.substr(0, 4) == "***=") {
			flags.is_literal = true;
			at = 4;
			return;
		}
		at = pattern.substr(0, 4) == "***:" ? 4 : 0;
		if (pattern.substr(at, 2) != "(?") {
			return;
		}
		auto end = pattern.find_first_not_of("bceimnpqstwx", at + 2);
		if (end == std::string_view::npos || end == at + 2 || pattern[end] != ')') {
			return;
		}
		for (auto letter : pattern.substr(at + 2, end - at - 2)) {
			flags.Add(letter);
		}
		at = end + 1;
	}

	void Step() {
		auto letter = pattern[at];
		if (letter == '\\') {
			at++;
			preference.Atom();
			ReadEscape();
		} else if (letter == '[') {
			preference.Atom();
			ReadBracket();
		} else if (letter == '(' && pattern.substr(at, 2) == "(?") {
			ReadGroup();
		} else if (flags.is_extended && std::isspace(static_cast<unsigned char>(letter))) {
			at++;
		} else if (flags.is_extended && letter == '#') {
			at = std::min(pattern.find('\n', at), pattern.size());
		} else if (!ReadQuantifier()) {
			NotePlain(letter);
			result += letter;
			at++;
		}
	}

	bool ReadQuantifier() {
		auto end = at;
		if (pattern[at] == '{') {
			end = pattern.find_first_not_of("0123456789,", at + 1);
			if (end == std::string_view::npos || end == at + 1 || pattern[end] != '}') {
				return false;
			}
		} else if (pattern[at] != '*' && pattern[at] != '+' && pattern[at] != '?') {
			return false;
		}
		const bool is_lazy = pattern.substr(end + 1, 1) == "?";
		const auto quantifier = pattern.substr(at, end + 1 + is_lazy - at);
		if (quantifier[0] != '{' || quantifier.find(',') != std::string_view::npos) {
			preference.Quantifier(is_lazy);
		}
		result += quantifier;
		at += quantifier.size();
		return true;
	}

	void NotePlain(char letter) {
		if (letter == '(') {
			preference.Open(false);
		} else if (letter == ')') {
			preference.Close();
		} else if (letter == '|') {
			preference.Alternative();
		} else {
			last_anchor = letter == '$' ? at : last_anchor;
			preference.Atom();
		}
	}

	void ReadGroup() {
		for (auto opening : {"(?:", "(?=", "(?!", "(?<=", "(?<!"}) {
			if (pattern.substr(at, strlen(opening)) == opening) {
				needs_second = needs_second || opening[2] != ':';
				preference.Open(opening[2] != ':');
				result += opening;
				at += strlen(opening);
				return;
			}
		}
		FailPattern("quantifier operand invalid");
	}

	void AppendLetter(char letter) {
		bool is_plain = std::isalnum(static_cast<unsigned char>(letter)) || (letter & 0x80) || letter == '_' || letter == '\n';
		result += is_plain ? string(1, letter) : string("\\") + letter;
	}

	void AppendCode(uint32_t code) {
		char text[16];
		snprintf(text, sizeof(text), "\\x{%x}", code);
		result += text;
	}

	uint32_t Digits(int count_max, uint32_t base) {
		uint32_t value = 0;
		int count = 0;
		for (; count < count_max && at < pattern.size(); count++, at++) {
			auto letter = static_cast<unsigned char>(pattern[at]);
			uint32_t digit = std::isdigit(letter) ? letter - '0' : std::isxdigit(letter) ? (letter | 0x20) - 'a' + 10 : 99;
			if (digit >= base) {
				break;
			}
			value = value * base + digit;
		}
		if (count == 0 || value > 0x10FFFF) {
			FailPattern("invalid escape \\ sequence");
		}
		return value;
	}

	// Escapes of one character, which brackets know too.
	bool ReadCharacter(char letter) {
		static const char *const from = "abefnrtv";
		static const char to[] = {7, 8, 27, 12, 10, 13, 9, 11};
		auto known = letter ? strchr(from, letter) : nullptr;
		if (known) {
			AppendCode(to[known - from]);
		} else if (letter == 'u' || letter == 'U' || letter == 'x') {
			AppendCode(Digits(letter == 'u' ? 4 : 8, 16));
		} else if (letter == '0') {
			at--;
			AppendCode(Digits(3, 8));
		} else if (letter == 'c' && at < pattern.size()) {
			AppendCode(pattern[at++] & 31);
		} else if (letter == 'B') {
			result += "\\\\";
		} else if (!std::isalnum(static_cast<unsigned char>(letter))) {
			AppendLetter(letter);
		} else {
			return false;
		}
		return true;
	}

	void ReadEscape() {
		if (at >= pattern.size()) {
			FailPattern("invalid escape \\ sequence");
		}
		auto letter = pattern[at++];
		static const std::map<char, string> classes = {{'d', "[0-9]"},
		                                               {'D', "[^0-9]"},
		                                               {'s', "[[:space:]]"},
		                                               {'S', "[^[:space:]]"},
		                                               {'w', string("[") + WORD + "]"},
		                                               {'W', string("[^") + WORD + "]"},
		                                               {'A', "\\A"},
		                                               {'Z', "\\z"}};
		static const std::map<char, string> ends = {{'m', WORD_BEGINS},
		                                            {'M', WORD_ENDS},
		                                            {'y', string("(?:") + WORD_BEGINS + "|" + WORD_ENDS + ")"},
		                                            {'Y', string("(?!") + WORD_BEGINS + "|" + WORD_ENDS + ")"}};
		auto known = classes.find(letter);
		auto end = ends.find(letter);
		if (known != classes.end()) {
			result += known->second;
		} else if (end != ends.end()) {
			result += end->second;
			needs_second = true;
		} else if (letter >= '1' && letter <= '9') {
			result += string("\\g{") + letter + "}";
			preference.BackReference();
			needs_second = true;
		} else if (!ReadCharacter(letter)) {
			FailPattern("invalid escape \\ sequence");
		}
	}

	// The name in [:name:], [.x.] or [=x=].
	std::optional<std::string_view> NameInside(char mark) {
		if (at + 1 >= pattern.size() || pattern[at] != '[' || pattern[at + 1] != mark) {
			return std::nullopt;
		}
		auto end = pattern.find(string(1, mark) + "]", at + 2);
		if (end == std::string_view::npos) {
			FailPattern("brackets [] not balanced");
		}
		auto name = pattern.substr(at + 2, end - at - 2);
		at = end + 2;
		return name;
	}

	bool ReadClass() {
		static const std::map<std::string_view, string> classes = {{"alpha", "\\pL"}, {"alnum", "\\pL\\pN"}, {"upper", "\\p{Lu}"}, {"lower", "\\p{Ll}"}};
		if (auto name = NameInside(':')) {
			auto known = classes.find(*name);
			result += known != classes.end() ? known->second : "[:" + string(*name) + ":]";
			return true;
		}
		for (auto mark : {'.', '='}) {
			if (auto element = NameInside(mark)) {
				for (auto letter : *element) {
					AppendLetter(letter);
				}
				return true;
			}
		}
		return false;
	}

	void ReadBracket() {
		for (auto &end : {std::make_pair("[[:<:]]", WORD_BEGINS), std::make_pair("[[:>:]]", WORD_ENDS)}) {
			if (pattern.substr(at, 7) == end.first) {
				result += end.second;
				needs_second = true;
				at += 7;
				return;
			}
		}
		result += '[';
		at++;
		if (at < pattern.size() && pattern[at] == '^') {
			result += flags.dot_all ? "^" : "^\\n";
			at++;
		}
		for (bool is_first = true; at >= pattern.size() || pattern[at] != ']' || is_first; is_first = false) {
			if (at >= pattern.size()) {
				FailPattern("brackets [] not balanced");
			}
			if (ReadClass()) {
				continue;
			}
			auto letter = pattern[at++];
			if (letter != '\\') {
				result += letter == '[' || letter == ']' ? string("\\") + letter : string(1, letter);
				continue;
			}
			auto escaped = at < pattern.size() ? pattern[at++] : ' ';
			if (escaped == 'd' || escaped == 's' || escaped == 'w') {
				result += escaped == 'd' ? "0-9" : escaped == 's' ? "[:space:]" : WORD;
			} else if (!ReadCharacter(escaped)) {
				FailPattern("invalid escape \\ sequence");
			}
		}
		result += ']';
		at++;
	}

	std::string_view pattern;
	RegexFlags flags;
	idx_t at = 0;
	string result;
	bool needs_second = false;
	PreferenceReader preference;
	// The place of the last $.
	idx_t last_anchor = pattern.size();
};

} // namespace

void RegexFlags::Add(char letter) {
	switch (letter) {
	case 'g':
		is_global = true;
		break;
	case 'i':
	case 'c':
		ignores_case = letter == 'i';
		break;
	case 'n':
	case 'm':
		has_lines = true;
		dot_all = false;
		break;
	case 's':
		has_lines = false;
		dot_all = true;
		break;
	case 'w':
		has_lines = true;
		dot_all = true;
		break;
	case 'p':
		has_lines = false;
		dot_all = false;
		break;
	case 'q':
		is_literal = true;
		break;
	case 'x':
		is_extended = true;
		break;
	case 'b':
	case 'e':
	case 't':
		break;
	default:
		Fail(failures::INVALID_OPTION, "22023", "invalid regular expression option: \"" + string(1, letter) + "\"");
	}
}

RegexFlags RegexFlags::Read(std::string_view letters) {
	RegexFlags flags;
	for (auto letter : letters) {
		flags.Add(letter);
	}
	return flags;
}

RegexText WrittenRegex(std::string_view pattern, RegexFlags flags) {
	return RegexReader(pattern, flags).Read();
}

} // namespace lbx
