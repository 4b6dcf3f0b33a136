// Lets another plugin prepare a connection's plans for each of DuckDB's rules.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/common/enums/optimizer_type.hpp"
#include "duckdb/main/client_context_state.hpp"

namespace lbx {

struct RuleWatcher : duckdb::ClientContextState {
	static constexpr const char *KEY = "lbx_rule_watcher";
	virtual void BeforeRule(duckdb::OptimizerType rule, duckdb::LogicalOperator &plan) = 0;
};

} // namespace lbx
