#pragma once
#include "../normal_form/rules.hpp"

namespace lbx {

// Between the dialect's passes and DuckDB's optimizer, for every statement. Counts that run of the optimizer, and
// prepares the expressions of a generic plan for it.
void BeginOptimizerRun(RuleContext &context);
// In a generic plan, what reads only slots becomes a slot, and the scans take their keys from slots.
void FoldSlots(RuleContext &context);
// In a generic plan, the slots get the values that the estimates of key sets need.
void EndOptimizerRun(RuleContext &context);

} // namespace lbx
