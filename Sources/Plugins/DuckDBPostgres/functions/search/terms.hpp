// What a GIN index keeps of a value, and asks of it (ADR 0029). A term is the hash of a key, member, element, lexeme or trigram. Terms are stored with rows, so how
// they are made is part of the format.
#pragma once
#include "../binding.hpp"

namespace lbx {

using Terms = vector<uint32_t>;

// For lbx_has_terms: what a row needs for `value operation query` to be true. Lists of terms, each ended by 0: one term of every list. Empty where nothing is known.
Terms WantedTerms(const string &operation, const LogicalType &value, const duckdb::Value &query);

} // namespace lbx
