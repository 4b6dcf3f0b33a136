// PostgreSQL's patterns in the syntax that RE2 and PCRE2 share.
#pragma once
#include "regex.hpp"

namespace lbx {

struct RegexText {
	string text;
	bool needs_second = false; // RE2 cannot do it
	Preference preference = Preference::FIRST;
};

RegexText WrittenRegex(std::string_view pattern, RegexFlags flags);

// Whether RE2 would need too much for a pattern in that syntax.
bool IsLargeRegex(std::string_view written);

} // namespace lbx
