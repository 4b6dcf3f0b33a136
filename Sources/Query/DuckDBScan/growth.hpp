#pragma once
#include "engine.hpp"

namespace lbx {

// Puts bounds on the functions of an instance that make much out of little. After all others are installed, inside a transaction.
void LimitGrowth(ClientContext &context);

} // namespace lbx
