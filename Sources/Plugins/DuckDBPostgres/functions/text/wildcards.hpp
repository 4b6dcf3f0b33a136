#pragma once
#include "../functions.hpp"

namespace lbx {

// Gives DuckDB's LIKE, ILIKE and GLOB bodies that never backtrack further than the last wildcard.
void BoundWildcards(ClientContext &context);

} // namespace lbx
