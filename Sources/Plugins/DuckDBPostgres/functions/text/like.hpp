#pragma once
#include "../functions.hpp"

namespace lbx {

// Gives DuckDB's ILIKE, LIKE … ESCAPE, lower and upper faster bodies. They keep their names and meanings.
void SpeedUpCaseFolding(ClientContext &context);

} // namespace lbx
