// DuckDB calls a function once for each entry of a dictionary only if the function cannot fail, since no row may have
// some of the entries. Most of ours can fail. They are called for an entry when the first row has it.
#pragma once
#include "functions.hpp"

namespace lbx {

// Leaves functions alone that take no string, keep a state of their own, or are not deterministic.
void CacheByDictionary(ScalarFunction &function);

} // namespace lbx
