// A kept plan without the memory of its last run. DuckDB leaves what an operator gathered (hash tables, sorted rows,
// tables of WITH) in the plan until the plan runs again or goes, and a plan that is kept for its text may do neither
// for hours.
//
// A result that was not read to its end leaves its query active, with tasks that use that memory, so that query is
// ended first.
#include "scan.hpp"

#include "duckdb/execution/operator/join/physical_comparison_join.hpp"
#include "duckdb/execution/operator/order/physical_top_n.hpp"
#include "duckdb/execution/operator/set/physical_cte.hpp"
#include "duckdb/execution/operator/set/physical_recursive_cte.hpp"
#include "duckdb/execution/physical_operator.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/planner/filter/dynamic_filter.hpp"
#include "duckdb/storage/buffer_manager.hpp"

namespace lbx {

using namespace duckdb;

struct ActiveQuery {
	using Type = unique_ptr<ActiveQueryContext> ClientContext::*;
	friend Type MemberOf(ActiveQuery);
};
template struct Reveal<ActiveQuery, &ClientContext::active_query>;

// DuckDB drops these as their operator starts again, but a scan below an aggregate may start before it.
static void ForgetSentFilters(PhysicalOperator &op) {
	if (auto join = dynamic_cast<PhysicalComparisonJoin *>(&op); join && join->filter_pushdown) {
		for (auto &target : join->filter_pushdown->probe_info) {
			target.dynamic_filters->ClearFilters(op);
		}
	} else if (auto top = dynamic_cast<PhysicalTopN *>(&op); top && top->dynamic_filter) {
		top->dynamic_filter->Reset();
	}
}

static void Settle(PhysicalOperator &op) {
	ForgetSentFilters(op);
	op.sink_state.reset();
	op.op_state.reset();
	if (op.type == PhysicalOperatorType::CTE) {
		auto &table = op.Cast<PhysicalCTE>().working_table;
		if (table) {
			table->Reset();
		}
	} else if (op.type == PhysicalOperatorType::RECURSIVE_CTE) {
		auto &cte = op.Cast<PhysicalRecursiveCTE>();
		for (auto &table : {cte.working_table, cte.recurring_table}) {
			if (table) {
				table->Reset();
			}
		}
	}
	for (auto &child : op.GetChildren()) {
		Settle(const_cast<PhysicalOperator &>(child.get()));
	}
}

} // namespace lbx

using namespace lbx;

extern "C" {

void lbx_database_memory(duckdb_database database, uint64_t *used, uint64_t *limit) {
	auto &instance = *reinterpret_cast<DatabaseWrapper *>(database)->database->instance;
	auto &buffers = BufferManager::GetBufferManager(instance);
	*used = buffers.GetUsedMemory();
	*limit = buffers.GetMaxMemory();
}

void lbx_connection_end_query(duckdb_connection connection) {
	auto &context = *reinterpret_cast<Connection *>(connection)->context;
	if (!(context.*MemberOf(ActiveQuery())).get()) {
		return;
	}
	// The cleanup waits for running tasks, which would otherwise go on to their end. It clears the interrupt.
	context.Interrupt();
	try {
		context.CancelTransaction();
	} catch (...) {
		// The connection's next statement tries again, and reports the error.
	}
}

void lbx_prepared_settle(duckdb_prepared_statement statement) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	if (!wrapper.statement || wrapper.statement->HasError() || !wrapper.statement->data ||
	    !wrapper.statement->data->physical_plan) {
		return;
	}
	if (((*wrapper.statement->context).*MemberOf(ActiveQuery())).get()) {
		return;
	}
	try {
		Settle(wrapper.statement->data->physical_plan->Root());
	} catch (...) {
		// The memory is given back when the plan runs again.
	}
}
}
