// DuckDB's optimizer turns a long IN list into a join. Its executor alone compares each row with each constant.
#pragma once
#include "expressions.hpp"

namespace lbx {

// Turns such lists into lookups in a hash set. The result can only be executed: it has no signature, and is not sent.
Bound WithHashedLists(Bound expression);

} // namespace lbx
