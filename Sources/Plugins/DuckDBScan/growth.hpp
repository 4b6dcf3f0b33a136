#pragma once
#include "engine.hpp"

namespace lbx {

// Puts bounds on the functions of an instance that make much out of little. After all others are installed, inside a transaction.
void LimitGrowth(ClientContext &context);
// Makes large intermediate values count against the memory limit. While no statement runs in the instance.
void CountLargeValues(duckdb::DatabaseInstance &instance);

} // namespace lbx
