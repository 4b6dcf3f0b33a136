// How many distinct values a column has in a whole dataset, for the choice between an aggregate's plans.
#pragma once
#include "expressions.hpp"

namespace lbx {

// `largest` is the resident row group with the most rows. It may read that group's column, in about a millisecond.
double EstimateColumnValues(const Snapshot &dataset, column_t column, idx_t largest);

} // namespace lbx
