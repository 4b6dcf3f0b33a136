#pragma once
#include "../binding.hpp"

namespace lbx {

// Has values of inet and cidr compared by their networks; false for any other type.
bool PushNetwork(ClientContext &context, Bound &source, const LogicalType &type);

} // namespace lbx
