#pragma once
#include "../functions.hpp"

namespace lbx {

// Gives timestamptz ± interval and generate_series PostgreSQL's meaning where the clocks change. After all functions
// are installed.
void StepByLocalTime(ClientContext &context);

} // namespace lbx
