// The plan of a small statement for all values of its parameters and of the clock (ADR 0052). It has none of our
// rewrites but key sets. Its conditions stay above the scans, which take their keys from them as they start.
#include "../narrow/key_sets.hpp"
#include "../pipeline/rewrites.hpp"
#include "Plugins/AccelerationRuntime/reruns/own_tasks.hpp"
#include "Plugins/AccelerationRuntime/small_results/small_results.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "slots.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/planner/operator/logical_cteref.hpp"
#include "duckdb/planner/planner.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// A scan of fewer rows needs no key. Keys must be expected to leave at most so many.
constexpr idx_t UNKEYED_ROWS_MAX = 20'000, KEYED_ROWS_MAX = 2'000, JOINED_ROWS_MAX = 8'000;
// Until their columns have indexes, the scans that key sets filter read all rows. So would any other plan.
constexpr idx_t FILTERED_ROWS_MAX = 8'000'000;

// DuckDB binds it with the values if the catalog changes just as it starts.
struct GenericStatement final : SelectStatement {
	Slots slots;
	// See RowAllowance::Renew.
	idx_t extra_rows = 0;
};

struct WithoutRewrites {
	WithoutRewrites(ClientContext &context, FactsState &state)
		: context(context), state(state), admit(std::exchange(state.admit, nullptr)) {}
	~WithoutRewrites() {
		state.admit = admit;
		SkipOptimizerRules(context, {});
	}

	ClientContext &context;
	FactsState &state;
	const lbx_admit admit;
};

// While a generic plan runs, the connection's metrics are kept here. Each pipeline would copy them, though nothing is
// profiled.
struct IdleMetrics final : ClientContextState {
	static void Keep(ClientContext &context, bool is_kept) {
		auto own = context.registered_state->GetOrCreate<IdleMetrics>("lbx_idle_metrics");
		if (std::exchange(own->is_kept, is_kept) != is_kept) {
			own->metrics.swap(ClientConfig::GetConfig(context).profiler_settings);
		}
	}

	profiler_settings_t metrics;
	bool is_kept = false;
};

// DuckDB copies a plan by writing and reading it, and the copy's slots would get no values.
std::set<OptimizerType> RulesThatCopy(LogicalOperator &plan) {
	std::set rules{OptimizerType::WINDOW_SELF_JOIN, OptimizerType::LATE_MATERIALIZATION,
	               OptimizerType::TOP_N_WINDOW_ELIMINATION, OptimizerType::COMMON_SUBPLAN};
	std::set<idx_t> items;
	EachOperator(plan, [&](LogicalOperator &op) {
		if (op.type == LogicalOperatorType::LOGICAL_CTE_REF &&
		    !items.insert(op.Cast<LogicalCTERef>().cte_index).second) {
			rules.insert(OptimizerType::CTE_INLINING);
		}
	});
	return rules;
}

// Each literal, and each use of a text, has its own slot, so the binder no longer finds such a key in the select list.
// It would compute it from the other keys, which differs where a grouping set leaves one of them out.
//
//   SELECT qty, qty > 5 … GROUP BY ROLLUP (qty, qty > 5)
bool HasSetsOfComputedKeys(const LogicalAggregate &aggregate) {
	auto is_column = [](const Bound &key) { return ColumnOf(*key) != nullptr; };
	return aggregate.grouping_sets.size() > 1 &&
	       !std::all_of(aggregate.groups.begin(), aggregate.groups.end(), is_column);
}

// The scans of changes and row locks read row ids, and have their own way to an index.
bool IsUnsuitable(LogicalOperator &op) {
	if (op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		return HasSetsOfComputedKeys(op.Cast<LogicalAggregate>());
	} else if (!ScanOf(op)) {
		return false;
	}
	auto &ids = op.Cast<LogicalGet>().GetColumnIds();
	auto rows = ScanOf(op)->Known();
	return !rows || rows->sharding || rows->is_partial ||
	       std::any_of(ids.begin(), ids.end(), [](auto &column) { return column.IsRowIdColumn(); });
}

// Whether there are large scans, and each has a selective key or gets keys from a join.
bool ReadsFewRows(LogicalOperator &plan, const KeySetReach &reach) {
	auto is_large = [](LogicalOperator &op) {
		return ScanOf(op) && ScanOf(op)->Known()->RowCount() > UNKEYED_ROWS_MAX;
	};
	auto gives_many = [&](LogicalOperator &op) {
		if (!is_large(op) || EstimateKeyedRows(*ScanOf(op)) <= KEYED_ROWS_MAX) {
			return false;
		}
		auto scan = reach.scans.find(op.Cast<LogicalGet>().table_index);
		return scan == reach.scans.end() || !scan->second.has_join_keys || scan->second.rows > JOINED_ROWS_MAX;
	};
	return AnyOperator(plan, is_large) && !AnyOperator(plan, gives_many);
}

idx_t ExtraRows(const KeySetReach &reach) {
	idx_t rows = 0;
	for (auto &[table, scan] : reach.scans) {
		rows += scan.has_join_keys ? 2 * scan.relation_rows : 0;
	}
	return MinValue(rows, FILTERED_ROWS_MAX);
}

// DuckDB gives up a parameter that reaches a scan which takes filters, so they take none.
LogicalPlan Optimize(Binder &binder, LogicalPlan plan) {
	auto skipped = RulesThatCopy(*plan);
	// Statistics make hash tables as large as a key's whole range.
	skipped.insert({OptimizerType::JOIN_FILTER_PUSHDOWN, OptimizerType::STATISTICS_PROPAGATION});
	SkipOptimizerRules(binder.context, std::move(skipped));
	EachOperator(*plan, [&](LogicalOperator &op) {
		if (ScanOf(op)) {
			op.Cast<LogicalGet>().function.filter_pushdown = false;
			op.Cast<LogicalGet>().bind_data->Cast<ScanBindData>().keys = make_shared_ptr<ScanKeys>(ScanKeys{{}, true});
		}
	});
	Optimizer optimizer(binder, binder.context);
	plan = optimizer.Optimize(std::move(plan));
	EachOperator(*plan, [](LogicalOperator &op) {
		if (ScanOf(op)) {
			op.Cast<LogicalGet>().function.filter_pushdown = true;
		}
	});
	EachExpression(*plan, Slots::Unwrap);
	return plan;
}

bool PlanGeneric(ClientContext &context, FactsState &state, PreparedStatementWrapper &wrapper) {
	auto &old = *wrapper.statement->data;
	auto statement = make_uniq<GenericStatement>();
	auto typed = old.unbound_statement->Copy();
	statement->node = QueryOf(*typed)->Copy();
	std::tie(statement->query, statement->named_param_map) = std::tie(typed->query, typed->named_param_map);
	statement->slots.TypeParameters(*QueryOf(*typed), wrapper.values);

	DialectState::Binding binding(*DialectState::Of(context), old.unbound_statement.get());
	WithoutRewrites without_rewrites(context, state);
	auto clock = statement->slots.ReplaceClock(context, *QueryOf(*typed), typed->query);
	auto clock_reads = ClockReadsOfThread();
	Planner planner(context);
	planner.CreatePlan(std::move(typed));
	if (!planner.plan || !planner.properties.bound_all_parameters || AnyOperator(*planner.plan, IsUnsuitable) ||
	    AnyOperator(*planner.plan, Slots::ShadowsClock) || Slots::ShowsParameterName(*planner.plan) ||
	    state.facts->depends_on) {
		return false;
	}
	statement->slots.TakeRepeats(planner.value_map);
	auto plan = Optimize(*planner.binder, std::move(planner.plan));
	auto reach = AddKeySets(context, state.options, plan).first;
	if (!ReadsFewRows(*plan, reach) || state.facts->depends_on) {
		return false;
	}
	statement->extra_rows = ExtraRows(reach);
	small::UseEverywhere(*planner.binder, plan);
	auto data = make_shared_ptr<PreparedStatementData>(old.statement_type);
	data->physical_plan = PhysicalPlanGenerator(context).Plan(std::move(plan));
	// A call that has run by now has left its value in the plan.
	if (clock_reads != ClockReadsOfThread() || state.state_read ||
	    !statement->slots.Fit(planner.value_map, wrapper.values)) {
		return false;
	}
	std::tie(data->names, data->types, data->properties) = std::tie(planner.names, planner.types, planner.properties);
	data->value_map = std::move(planner.value_map);
	data->properties.parameter_count = old.properties.parameter_count;
	data->properties.always_require_rebind = false;
	data->unbound_statement = std::move(statement);
	wrapper.statement->data = std::move(data);
	state.facts->rewrites.push_back({GENERIC_PLAN});
	if (reach.joins > 0) {
		state.facts->rewrites.push_back({KEY_SETS});
	}
	state.facts->depends_on = clock;
	state.facts->is_rewritten = true;
	return true;
}

} // namespace

} // namespace lbx

using namespace lbx;

bool lbx_generic_plan(duckdb_prepared_statement statement) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	auto state = FactsState::Of(context);
	return state && state->admit && state->IsEnabled(GENERIC_PLAN) && state->IsEnabled(KEY_SETS) &&
	       !ConnectionState::Of(context)->drafts &&
	       wrapper.statement->data->statement_type == StatementType::SELECT_STATEMENT &&
	       TryInNewTransaction(context, [&] { return PlanGeneric(context, *state, wrapper); });
}

lbx_generic_fit lbx_generic_begin(duckdb_prepared_statement statement, const lbx_dependencies *kept) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	auto &data = *wrapper.statement->data;
	auto &generic = static_cast<GenericStatement &>(*data.unbound_statement);
	auto &slots = generic.slots;
	if (!slots.Fit(data.value_map, wrapper.values)) {
		return LBX_GENERIC_OTHER_VALUES;
	}
	bool holds = TryInNewTransaction(context, [&] {
		KeepPlan(context, data, kept);
		if (data.RequireRebind(context, &wrapper.values)) {
			return false;
		}
		slots.Fill(context, wrapper.values);
		RowAllowance::Of(context)->Renew(generic.extra_rows);
		KeepTasksOnOwnThread(context);
		IdleMetrics::Keep(context, true);
		return true;
	});
	return holds ? LBX_GENERIC_READY : LBX_GENERIC_OUTDATED;
}

void lbx_generic_lift_row_limit(duckdb_connection connection) {
	// A run's last tasks do not look at an interrupt, so its first fetch would. A client's cancel is repeated.
	if (auto &context = ContextOf(connection); RowAllowance::Of(context)->Lift()) {
		context.ClearInterrupt();
	}
}

void lbx_generic_end(duckdb_connection connection) {
	auto &context = ContextOf(connection);
	RowAllowance::Of(context)->Lift();
	ShareTasksWithWorkers(context);
	IdleMetrics::Keep(context, false);
}
