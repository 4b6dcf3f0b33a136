#pragma once
#include "../binding.hpp"

namespace lbx {

// Gives DuckDB's @>, <@ and && of lists faster bodies. They keep their names and meanings.
void SpeedUpArraySearches(ClientContext &context);

} // namespace lbx
