// Terms that were made without subcolumns, by a worker that has no rows or by an earlier release.
#pragma once
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"

namespace lbx {

// Of an aggregate that was sent here. Its outputs stay the same.
void ReadPathsOfSentTerms(ClientContext &context, EpochAggregate &aggregate);

using StoredTerms = vector<std::pair<lbx_role, Bound>>;
// Adds the terms of a rollup's definition. Those with nested access are added as a declaration has them today.
void AddStoredTerms(ClientContext &context, EpochAggregate &aggregate, StoredTerms terms);

} // namespace lbx
