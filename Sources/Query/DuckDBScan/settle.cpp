// A kept plan without the memory of its last run. DuckDB leaves what an operator gathered (hash tables, sorted rows, tables of WITH) in the plan until the
// plan runs again or goes, and a plan that is kept for its text may do neither for hours.
//
// A result that was not read to its end leaves its query active, with tasks that use that memory, until the connection begins another one.
#include "scan.hpp"

#include "duckdb/execution/operator/set/physical_cte.hpp"
#include "duckdb/execution/operator/set/physical_recursive_cte.hpp"
#include "duckdb/execution/physical_operator.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/main/prepared_statement_data.hpp"

namespace lbx {

using namespace duckdb;

struct ActiveQuery {
	using Type = unique_ptr<ActiveQueryContext> ClientContext::*;
	friend Type MemberOf(ActiveQuery);
};
template struct Reveal<ActiveQuery, &ClientContext::active_query>;

static void Settle(PhysicalOperator &op) {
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

bool lbx_prepared_settle(duckdb_prepared_statement statement, bool is_over) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	if (!wrapper.statement || wrapper.statement->HasError() || !wrapper.statement->data || !wrapper.statement->data->physical_plan) {
		return true;
	}
	if (!is_over && ((*wrapper.statement->context).*MemberOf(ActiveQuery())).get()) {
		return false;
	}
	try {
		Settle(wrapper.statement->data->physical_plan->Root());
	} catch (...) {
		// The memory is given back when the plan runs again.
	}
	return true;
}
}
