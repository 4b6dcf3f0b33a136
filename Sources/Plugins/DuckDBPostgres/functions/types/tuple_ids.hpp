#pragma once
#include "../binding.hpp"

namespace lbx {

void AddTupleIds(ClientContext &context, Functions &functions);

} // namespace lbx
