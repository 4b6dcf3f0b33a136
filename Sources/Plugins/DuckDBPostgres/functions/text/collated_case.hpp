// Changes of case under the collations whose rules are not the engine's, which maps each character by Unicode's table:
// "C" knows the letters of ASCII alone, Turkish has two letters i, and ICU maps by language and context.
#pragma once
#include "../functions.hpp"

namespace lbx {

// lbx_collated_case(text, collation, function), where the function is lower, upper or initcap.
constexpr const char *COLLATED_CASE = "lbx_collated_case";
// lbx_ascii_subject(text) is its argument, and fails unless that is ASCII.
constexpr const char *ASCII_SUBJECT = "lbx_ascii_subject";

// Whether it is a collation of the C library for Turkish or Azerbaijani.
bool IsTurkic(std::string_view collation);

void AddCollatedCase(Functions &functions);

} // namespace lbx
