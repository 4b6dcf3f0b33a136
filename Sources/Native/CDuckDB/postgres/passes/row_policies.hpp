#pragma once

#include "../../scan.hpp"

namespace lbx {

// Whether the connection sees only some rows of the scan. Nothing that CanThrow() may then run beside or below the
// policy's filter.
bool HasRowPolicy(duckdb::ClientContext &context, const ScanBindData &scan);

} // namespace lbx
