#pragma once
#include "passes.hpp"

namespace lbx {

PlanPass CompareWithRangeBounds;

} // namespace lbx
