#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

namespace lbx::scans {

// Once an instance that reads sources.
void InstallGate(duckdb::ClientContext &context);

} // namespace lbx::scans
