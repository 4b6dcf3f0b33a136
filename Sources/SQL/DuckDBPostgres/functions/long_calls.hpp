#pragma once
#include "functions.hpp"

namespace lbx {

// Keeps the calls of all functions from outlasting a timeout, while they are bound and over large values. After they
// are committed.
void LimitLongCalls(ClientContext &context, duckdb::Catalog &catalog);
// Counts the memory of a plan's calls that got their bodies when they were bound.
void WatchBoundCalls(duckdb::LogicalOperator &plan);

} // namespace lbx
