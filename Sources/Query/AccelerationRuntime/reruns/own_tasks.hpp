// Keeps the tasks of a background statement on the thread that runs it.
#pragma once
#include "Query/DuckDBScan/engine.hpp"

namespace lbx {

// For the rest of the connection's life, unless its variable lbx_uses_workers is set. No query may be active.
void KeepTasksOnOwnThread(ClientContext &context);

} // namespace lbx
