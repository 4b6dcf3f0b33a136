// A collation is a function from a text to a key, whose bytes sort as the texts do. It is named by its library and
// locale, as in "libc:en_US.UTF-8" or "icu:de-u-kn-true". "C" is the order of bytes, and needs no key.
#pragma once
#include "../functions.hpp"

namespace lbx {

// lbx_collation_key(text, collation), and lbx_collated_text(key), which is its inverse.
constexpr const char *COLLATION_KEY = "lbx_collation_key";
constexpr const char *COLLATED_TEXT = "lbx_collated_text";
// lbx_collate(value, collation) stands for a COLLATE clause until the pass `collations` has read it.
constexpr const char *COLLATE_MARKER = "lbx_collate";
// The session writes a clause as COLLATE "lbx:libc:de_DE.UTF-8".
constexpr std::string_view COLLATE_PREFIX = "lbx:";
// A statement that calls lbx_require_byte_order() fails if it orders text by a collation.
constexpr const char *BYTE_ORDER_MARKER = "lbx_require_byte_order";

void AddCollationKeys(Functions &functions);

} // namespace lbx
