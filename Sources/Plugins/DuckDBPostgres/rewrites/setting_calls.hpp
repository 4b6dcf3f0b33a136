#pragma once
#include "shapes.hpp"

namespace lbx {

// Keeps set_config() from running behind a condition that does not hold. In either dialect, before other shapes.
void GuardSettingCalls(duckdb::QueryNode &node);

} // namespace lbx
