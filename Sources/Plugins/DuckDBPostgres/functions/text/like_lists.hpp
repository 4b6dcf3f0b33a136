#pragma once
#include "../functions.hpp"

namespace lbx {

// lbx_like_list and lbx_ilike_list, which the macros of LIKE ANY and NOT LIKE ALL call.
void AddLikeLists(Functions &functions);

} // namespace lbx
