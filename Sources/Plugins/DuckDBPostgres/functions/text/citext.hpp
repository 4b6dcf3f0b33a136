#pragma once
#include "../binding.hpp"

namespace lbx {

// Whether an argument was a citext before the engine made a text of it.
bool IsCitext(Bound &value);
// Has values of citext compared in lower case; false for any other type.
bool PushCitext(ClientContext &context, Bound &source, const LogicalType &type);

} // namespace lbx
