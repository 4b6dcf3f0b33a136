#pragma once
#include "../binding.hpp"

namespace lbx {

// A text that is about to be subscripted. It fails for a point's text, whose characters nobody wants.
Bound RefusingPoints(ClientContext &context, Bound text);
void AddPoints(ClientContext &context, Functions &functions);

} // namespace lbx
