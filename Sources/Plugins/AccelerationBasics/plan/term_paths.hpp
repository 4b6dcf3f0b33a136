// Brings nested access in an expression over a snapshot's columns to subcolumns and paths, as the planner does for a
// plan. It serves the terms that no plan has brought to that form: those that a worker is sent, and those of a rollup
// that an earlier release has declared.
#pragma once
#include "expressions.hpp"

namespace lbx {

// The snapshot's columns are bound to `table`. Returns whether the expression has changed. AccelerationPlanner sets it.
inline bool (*read_term_paths)(ClientContext &context, const Snapshot &rows, idx_t table, Bound &term) = nullptr;

} // namespace lbx
