// Operators that have their dialect's meaning already, and are to stand above the plan that is being made. They join
// it between the passes that give that meaning, which must not run twice, and the guards, which need the whole plan.
#pragma once
#include "passes.hpp"

#include "duckdb/main/client_context_state.hpp"

namespace lbx {

struct PendingOperators : duckdb::ClientContextState {
	static constexpr const char *KEY = "lbx_pending_operators";
	virtual void Attach(duckdb::Binder &binder, unique_ptr<duckdb::LogicalOperator> &plan) = 0;
};

} // namespace lbx
