#pragma once
#include "../functions.hpp"

namespace lbx {

// Gives DuckDB's AT TIME ZONE and age of timestamps with time zone faster bodies. They keep their names and meanings.
void SpeedUpZones(ClientContext &context);

} // namespace lbx
