// How a scan tells that its statement runs again in the background (AccelerationRuntime/reruns).
#pragma once
#include "engine.hpp"

#include "duckdb/main/client_context_state.hpp"
#include "duckdb/storage/buffer_manager.hpp"

namespace lbx {

constexpr const char *RERUN_STATE_KEY = "lbx_rerun";

inline bool IsRerun(ClientContext &context) {
	return context.registered_state->Get<duckdb::ClientContextState>(RERUN_STATE_KEY) != nullptr;
}

// Whether half of the memory is in use, not counting caches. A rerun leaves the other half to clients.
bool IsMemoryShort(ClientContext &context);

} // namespace lbx
