// What a user under a row policy has written runs only on that user's rows. Computed over all rows, its errors, or the
// number of its values, would answer questions about the others. So such an expression is private: no rollup is made of
// it, and no estimate tries it on a sample.
#pragma once
#include "../plan/expressions.hpp"

namespace lbx {

// False for columns, conversions that lose nothing, grains of time in any zone, aggregate calls over those, and the
// `defined` expressions, which are an administrator's.
bool IsPrivate(const Expression &expression, const vector<Bound> &defined);

} // namespace lbx
