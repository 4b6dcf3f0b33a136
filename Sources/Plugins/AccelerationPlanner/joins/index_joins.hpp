// A few rows that are joined to a large dataset by its key fetch their partners through the join index, where a hash
// join would read all rows between the least key and the greatest:
//
//   SELECT d.id, p.odometer FROM drives d LEFT JOIN positions p ON p.id = d.start_position
//   SELECT d.id, lookup(p.odometer, d.start_position) FROM drives d
#pragma once
#include "derived.hpp"
#include "Plugins/AccelerationBasics/lookups/dimension.hpp"
#include "../normal_form/rules.hpp"

namespace lbx {

// For the joins that no aggregate has taken. The plan cannot be serialized afterwards.
void PlanIndexJoins(RuleContext &context);

} // namespace lbx
