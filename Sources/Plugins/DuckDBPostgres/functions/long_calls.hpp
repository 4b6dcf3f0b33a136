#pragma once
#include "functions.hpp"

namespace lbx {

// Keeps the calls of all functions from outlasting a timeout, while they are bound and over large values. After they
// are committed.
void LimitLongCalls(ClientContext &context, duckdb::Catalog &catalog);
// Counts the memory of a plan's calls that got their bodies when they were bound.
void WatchBoundCalls(duckdb::LogicalOperator &plan);
// If the function is one of DuckDB's that match a pattern many times, lets an interrupt end it in long texts.
bool SearchRepeatedlyHere(const string &name, ScalarFunction &function);
void LimitBignumCasts(ClientContext &context);

} // namespace lbx
