// Runs a physical plan on the calling thread with plain loops. DuckDB's executor builds pipelines, events, tasks and a
// result buffer for each run, which takes longer than a few hundred rows do.
#pragma once
#include "Plugins/DuckDBScan/engine.hpp"

#include "duckdb/execution/physical_operator.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/main/query_result.hpp"

namespace lbx::small {

// One operator's part in a run. The three phases follow each other, and each may be absent.
struct DirectStep {
	// 1. `sink` takes all rows of `sink_input`.
	duckdb::PhysicalOperator *sink = nullptr;
	unique_ptr<DirectStep> sink_input;
	// 2. The rows of `inputs` are given out, through `streaming` if that is set.
	duckdb::PhysicalOperator *streaming = nullptr;
	vector<unique_ptr<DirectStep>> inputs;
	// 3. The rows of `source` are given out.
	duckdb::PhysicalOperator *source = nullptr;
};

// The steps point into the plan. Null if one of its operators schedules tasks, and so needs the executor.
unique_ptr<DirectStep> PlanDirectRun(duckdb::PhysicalOperator &root);

// Inside a transaction, with no query active. Returns all rows, and throws what the operators throw.
unique_ptr<duckdb::QueryResult> RunDirectly(ClientContext &context, const DirectStep &root,
                                            const duckdb::PreparedStatementData &statement);

} // namespace lbx::small
