// How a scan tells that its statement runs again in the background (AccelerationPlanner/reruns).
#pragma once
#include "engine.hpp"

#include "duckdb/main/client_context_state.hpp"

namespace lbx {

constexpr const char *RERUN_STATE_KEY = "lbx_rerun";

inline bool IsRerun(ClientContext &context) {
	return context.registered_state->Get<duckdb::ClientContextState>(RERUN_STATE_KEY) != nullptr;
}

} // namespace lbx
