#pragma once
#include "../normal_form/rules.hpp"

namespace lbx {

// The one rule that a generic plan has too.
constexpr const char *BOUND_ACROSS_CAST = "zoned bound as local time";

// Between the dialect's passes and DuckDB's optimizer, for every statement. Counts that run of the optimizer, and
// prepares the expressions of a generic plan for it.
void BeginOptimizerRun(RuleContext &context);

} // namespace lbx
