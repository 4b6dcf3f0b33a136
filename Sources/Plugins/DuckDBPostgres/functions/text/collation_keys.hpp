// A collation is a function from a text to a key, whose bytes sort as the texts do. It is named by its library and
// locale, as in "libc:en_US.UTF-8" or "icu:de-u-kn-true". "C" is the order of bytes, and needs no key.
#pragma once
#include "../functions.hpp"

namespace lbx {

// lbx_collation_key(text, collation), and lbx_collated_text(key), which is its inverse.
constexpr const char *COLLATION_KEY = "lbx_collation_key";
constexpr const char *COLLATED_TEXT = "lbx_collated_text";
// The same for each element of an array.
constexpr const char *COLLATION_KEYS = "lbx_collation_keys";
constexpr const char *COLLATED_TEXTS = "lbx_collated_texts";
// lbx_collation_class(text, collation) is the key without its text: equal for all that the collation takes as equal.
constexpr const char *COLLATION_CLASS = "lbx_collation_class";
// lbx_nested_keys(value, collations) replaces each text inside rows and arrays. It takes a collation for each text of
// the value's type, and each ends with a line break. One that begins with = gives classes.
constexpr const char *NESTED_KEYS = "lbx_nested_keys";
// lbx_collated_jsonb_key(jsonb, collation) orders the strings inside by their keys (order.cpp).
constexpr const char *COLLATED_JSONB_KEY = "lbx_collated_jsonb_key";
// lbx_collate(value, collation) stands for a COLLATE clause until the pass `collations` has read it. With an empty
// name it stands for a cast of a column whose type is held as text.
constexpr const char *COLLATE_MARKER = "lbx_collate";
// The session writes a clause as COLLATE "lbx:libc:de_DE.UTF-8".
constexpr std::string_view COLLATE_PREFIX = "lbx:";
// A statement that calls lbx_require_byte_order() fails if it orders text by a collation.
constexpr const char *BYTE_ORDER_MARKER = "lbx_require_byte_order";
// One that calls lbx_report_collations() has "place:collation" as the name of each column, with no collation for the
// default of the database's own tables.
constexpr const char *REPORT_MARKER = "lbx_report_collations";

string CollationKey(std::string_view text, std::string_view collation);
// The name with a digest of this machine's keys, as in "icu:de#5f3a". Keys differ between versions of a library even
// where the order does not, so a worker refuses a name with another digest than its own.
string WithKeyDigest(const string &collation);
// A text that is no other type's form, and has no collation of DuckDB's.
bool IsPlainTextType(const LogicalType &type);
// Those of a type, also inside its rows and arrays.
idx_t CountPlainTexts(const LogicalType &type);

void AddCollationKeys(Functions &functions);

} // namespace lbx
