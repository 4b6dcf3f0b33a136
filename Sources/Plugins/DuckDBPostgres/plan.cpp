// Plans that serve every value of their parameters.
//
// DuckDB plans a statement with parameters anew for each execution once it reads a relation: constants then reach zone maps and
// estimates. Where the relations are small the planning takes several times as long as the query. Such a statement is planned here
// with its parameters left open, as DuckDB plans statements without any. DuckDB's own check before an execution stays in force: when a
// catalog's version or a parameter's type is another one, it plans anew for that execution. It does so, too, where a parameter went into a
// scan's filters, so filters stay above the scans here.
#include "Plugins/DuckDBScan/scan.hpp"
#include "dialect.hpp"
#include "optimizer/index_keys.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_context.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/optimizer/optimizer.hpp"
#include "duckdb/parser/sql_statement.hpp"
#include "duckdb/planner/operator/logical_get.hpp"
#include "duckdb/planner/planner.hpp"

namespace lbx {

using namespace duckdb;

// Keeps filters out of the scans. False unless all are of relations and read at most `left` rows together.
// The `keyed` ones do not count, since an index finds their rows for any values.
static bool Settle(LogicalOperator &plan, const std::set<idx_t> &keyed, idx_t &left) {
	if (plan.type == LogicalOperatorType::LOGICAL_GET) {
		auto &get = plan.Cast<LogicalGet>();
		if (get.function.name != "lbx_scan" || !get.bind_data) {
			return false;
		}
		auto known = get.bind_data->Cast<ScanBindData>().Known();
		auto rows = known && !keyed.count(get.table_index) ? known->RowCount() : 0;
		if (rows > left || (known && known->sharding)) {
			return false;
		}
		left -= rows;
		get.function.filter_pushdown = false;
	}
	for (auto &child : plan.children) {
		if (!Settle(*child, keyed, left)) {
			return false;
		}
	}
	return true;
}

// Inside a transaction. False, with nothing changed, for a statement that is to be planned for its values.
static bool PlanOpen(ClientContext &context, PreparedStatementData &data, idx_t rows_max) {
	DialectState::Binding binding(*DialectState::Of(context), data.unbound_statement.get());
	Planner planner(context);
	planner.CreatePlan(data.unbound_statement->Copy());
	if (!planner.plan || !planner.properties.bound_all_parameters || planner.properties.always_require_rebind ||
	    planner.types != data.types || !Settle(*planner.plan, ScansByUniqueKey(context, *planner.plan), rows_max)) {
		return false;
	}
	auto plan = std::move(planner.plan);
	if (ClientConfig::GetConfig(context).enable_optimizer && plan->RequireOptimizer()) {
		Optimizer optimizer(*planner.binder, context);
		plan = optimizer.Optimize(std::move(plan));
	}
	PhysicalPlanGenerator generator(context);
	data.physical_plan = generator.Plan(std::move(plan));
	data.properties = planner.properties;
	data.value_map = std::move(planner.value_map);
	return true;
}

// A NULL comes without a type, and would be planned for.
static void TypeNulls(PreparedStatementWrapper &wrapper) {
	for (auto &wanted : wrapper.statement->data->value_map) {
		auto value = wrapper.values.find(wanted.first);
		if (value != wrapper.values.end() && value->second.GetValue().type().id() == LogicalTypeId::SQLNULL) {
			value->second = BoundParameterData(Value(wanted.second->return_type));
		}
	}
}

} // namespace lbx

using namespace lbx;

extern "C" {

bool lbx_prepared_plan(duckdb_prepared_statement statement, uint64_t rows_max, uint64_t *version) {
	auto current = RelationCatalog::Changes();
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	if (*version == current) {
		TypeNulls(wrapper);
		return true;
	}
	if (!wrapper.statement || wrapper.statement->HasError()) {
		return false;
	}
	auto &data = *wrapper.statement->data;
	auto is_planned_for_values = data.properties.always_require_rebind || *version != 0;
	if (data.statement_type != StatementType::SELECT_STATEMENT || !data.unbound_statement || !is_planned_for_values) {
		return false;
	}
	auto is_planned = false;
	try {
		auto &context = *wrapper.statement->context;
		context.RunFunctionInTransaction(
		    [&]() {
			    // An error must not reach the transaction: planning for the values will meet it again, and tell it.
			    try {
				    is_planned = PlanOpen(context, data, rows_max);
			    } catch (...) {
				    is_planned = false;
			    }
		    },
		    false);
	} catch (...) {
		is_planned = false;
	}
	*version = is_planned ? current : 0;
	if (is_planned) {
		TypeNulls(wrapper);
	} else {
		data.properties.always_require_rebind = true;
	}
	return is_planned;
}
}
