// Keeps the tasks of a background statement, or of a small one, on the thread that runs it.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

namespace lbx {

// It does nothing if the connection's variable lbx_uses_workers is set. No query may be active for either call.
void KeepTasksOnOwnThread(ClientContext &context);
void ShareTasksWithWorkers(ClientContext &context);

} // namespace lbx
