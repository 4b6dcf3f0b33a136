#pragma once
#include "../functions.hpp"

#include <string_view>

namespace lbx {

// Three characters in lower case, of 21 bits each. A word has two blanks before it and one behind.
using Trigram = uint64_t;

// In the text's order. Of a LIKE pattern, those that every match has: its words may be parts of longer ones, so they get no blanks.
vector<Trigram> TrigramsOf(std::string_view text, bool is_pattern = false);

} // namespace lbx
