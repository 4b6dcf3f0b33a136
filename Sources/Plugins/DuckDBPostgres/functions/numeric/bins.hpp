// Whole numerics held as BIGINT, for the pass in passes/buckets.cpp.
#pragma once
#include "open_type.hpp"

namespace lbx {

// With its negative, what stands for the fields of an infinite time.
constexpr int64_t WHOLE_INFINITY = std::numeric_limits<int64_t>::max();

// Whether lbx_floor_bin and lbx_ceil_bin compute the bins of this width for every value of the type.
bool FitsBins(const LogicalType &type, const string &width);
// Whether lbx_whole_field computes this field of extract.
bool IsWholeField(const string &name);

} // namespace lbx
