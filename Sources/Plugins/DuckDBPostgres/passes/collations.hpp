#pragma once
#include "passes.hpp"

namespace lbx {

BindPass ApplyCollations;

} // namespace lbx
