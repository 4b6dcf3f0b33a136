// The plan of a small statement for all values of its parameters, of the clock and of its policies (ADR 0052). Of our
// rewrites it has only key sets and bounds across casts. Its conditions stay above the scans, which take their keys
// from them as they start.
#include "../narrow/key_sets.hpp"
#include "../pipeline/rewrites.hpp"
#include "../slots/slots.hpp"
#include "Plugins/AccelerationRuntime/reruns/own_tasks.hpp"
#include "Plugins/AccelerationRuntime/small_results/direct_run.hpp"
#include "Plugins/AccelerationRuntime/small_results/small_results.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "lbx_generic.h"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/materialized_query_result.hpp"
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
	// Null if the plan needs DuckDB's executor.
	unique_ptr<small::DirectStep> direct;
};

struct WithoutRewrites {
	WithoutRewrites(ClientContext &context, FactsState &state)
		: context(context), state(state), admit(std::exchange(state.admit, nullptr)) {}
	~WithoutRewrites() {
		state.admit = admit;
		SkipOptimizerRules(context, {});
		ShareTasksWithWorkers(context);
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

// Whether there are large scans, and each has selective conditions or gets keys from a join.
bool ReadsFewRows(LogicalOperator &plan, const KeySetReach &reach) {
	auto is_large = [](LogicalOperator &op) {
		return ScanOf(op) && ScanOf(op)->Known()->RowCount() > UNKEYED_ROWS_MAX;
	};
	auto gives_many = [&](LogicalOperator &op) {
		if (!is_large(op) || EstimateKeyedRows(*ScanOf(op)) <= KEYED_ROWS_MAX) {
			return false;
		}
		auto scan = reach.scans.find(op.Cast<LogicalGet>().table_index);
		return scan == reach.scans.end() ||
		       scan->second.rows > (scan->second.has_join_keys ? JOINED_ROWS_MAX : KEYED_ROWS_MAX);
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

vector<string> TextsOf(lbx_policy_values values) {
	vector<string> texts;
	for (auto next = values.texts; texts.size() < values.count; next += texts.back().size() + 1) {
		texts.emplace_back(next);
	}
	return texts;
}

// Why a bound plan cannot be generic, or null.
const char *ObstacleOf(Planner &planner) {
	if (!planner.plan || !planner.properties.bound_all_parameters) {
		return "it cannot be bound without its values";
	} else if (AnyOperator(*planner.plan, IsUnsuitable)) {
		return "it reads shards, evicted epochs, row ids or a system table, or has computed keys in grouping sets";
	} else if (Slots::ShowsParameterName(*planner.plan)) {
		return "a value of it would show the name of a slot";
	} else if (Slots::ComparesPolicyValueWithOtherType(*planner.plan)) {
		return "a policy compares a setting with a column that is no plain text, integer or uuid";
	}
	return nullptr;
}

// Returns why there is no such plan, or null.
const char *PlanGeneric(ClientContext &context, FactsState &state, PreparedStatementWrapper &wrapper,
                        const vector<string> &policy_values) {
	constexpr const char *READS_STATE = "it depends on other state than the transaction's time";
	auto &old = *wrapper.statement->data;
	auto statement = make_uniq<GenericStatement>();
	auto &slots = statement->slots;
	auto typed = old.unbound_statement->Copy();
	statement->node = QueryOf(*typed)->Copy();
	std::tie(statement->query, statement->named_param_map) = std::tie(typed->query, typed->named_param_map);
	slots.TypeParameters(*QueryOf(*typed), wrapper.values);

	// 1. Bind and optimize, with empty slots.
	DialectState::Binding binding(*DialectState::Of(context), old.unbound_statement.get());
	WithoutRewrites without_rewrites(context, state);
	std::optional<Slots::Planning> planning(std::in_place, slots);
	auto clock_reads = ClockReadsOfThread();
	Planner planner(context);
	planner.CreatePlan(std::move(typed));
	if (auto obstacle = ObstacleOf(planner); obstacle || state.facts->depends_on) {
		return obstacle ? obstacle : READS_STATE;
	}
	slots.TakeTexts(planner.value_map);
	auto plan = Optimize(*planner.binder, std::move(planner.plan));
	planning.reset();
	// A call that has run by now has left its value in the plan.
	if (clock_reads != ClockReadsOfThread() || state.state_read || state.facts->depends_on) {
		return READS_STATE;
	} else if (!slots.Fit(wrapper.values)) {
		return "a text parameter is used as a value of another type";
	}

	// 2. Estimate with this run's values. A slot is not foldable, so nothing else reads them.
	slots.Fill(context, wrapper.values, policy_values);
	auto reach = AddKeySets(context, state.options, plan).first;
	if (!ReadsFewRows(*plan, reach)) {
		return "it is expected to read many rows";
	}
	statement->extra_rows = ExtraRows(reach);

	// 3. Choose operators for one thread.
	small::UseEverywhere(*planner.binder, plan);
	KeepTasksOnOwnThread(context);
	auto data = make_shared_ptr<PreparedStatementData>(old.statement_type);
	data->physical_plan = PhysicalPlanGenerator(context).Plan(std::move(plan));
	statement->direct = small::PlanDirectRun(data->physical_plan->Root());
	std::tie(data->names, data->types, data->properties) = std::tie(planner.names, planner.types, planner.properties);
	data->value_map = std::move(planner.value_map);
	data->properties.parameter_count = old.properties.parameter_count;
	data->properties.always_require_rebind = false;
	state.facts->rewrites.push_back({GENERIC_PLAN});
	if (reach.joins > 0) {
		state.facts->rewrites.push_back({KEY_SETS});
	}
	state.facts->depends_on = slots.ClockState();
	state.facts->is_rewritten = true;
	data->unbound_statement = std::move(statement);
	wrapper.statement->data = std::move(data);
	return nullptr;
}

// Inside a transaction. Returns the rows of a direct run, or null if DuckDB's executor is to run the plan now.
unique_ptr<QueryResult> BeginRun(PreparedStatementWrapper &wrapper, const lbx_dependencies *dependencies,
                                 const vector<string> &policy_values) {
	auto &context = *wrapper.statement->context;
	auto &data = *wrapper.statement->data;
	auto &generic = static_cast<GenericStatement &>(*data.unbound_statement);
	// The plan took nothing from statistics. A scan fails by itself if its table has outgrown them.
	KeepPlan(context, data, dependencies);
	if (data.RequireRebind(context, &wrapper.values)) {
		throw BinderException("lbx:replan a relation was replaced after the generic plan was made");
	}
	DialectState::Binding binding(*DialectState::Of(context), &generic);
	generic.slots.Fill(context, wrapper.values, policy_values);
	RowAllowance::Of(context)->Renew(generic.extra_rows);
	if (generic.direct) {
		return small::RunDirectly(context, *generic.direct, data);
	}
	KeepTasksOnOwnThread(context);
	IdleMetrics::Keep(context, true);
	return nullptr;
}

} // namespace

} // namespace lbx

using namespace lbx;

const char *lbx_generic_make(duckdb_prepared_statement statement, lbx_policy_values policy_values) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	auto state = FactsState::Of(context);
	if (!state || !state->admit || !state->IsEnabled(GENERIC_PLAN) || !state->IsEnabled(KEY_SETS)) {
		return "generic plans or key sets are turned off";
	} else if (ConnectionState::Of(context)->drafts ||
	           wrapper.statement->data->statement_type != StatementType::SELECT_STATEMENT) {
		return "it is no query, or its transaction has changed functions or types";
	}
	const char *obstacle = nullptr;
	bool has_ended = TryInNewTransaction(
		context, [&] { return obstacle = PlanGeneric(context, *state, wrapper, TextsOf(policy_values)), true; });
	return has_ended ? obstacle : "it cannot be planned without its values";
}

bool lbx_generic_fits(duckdb_prepared_statement statement) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	return static_cast<GenericStatement &>(*wrapper.statement->data->unbound_statement).slots.Fit(wrapper.values);
}

duckdb_state lbx_generic_execute(duckdb_prepared_statement statement, const lbx_dependencies *dependencies,
                                 lbx_policy_values policy_values, lbx_idle idle, duckdb_result *result) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	unique_ptr<QueryResult> rows;
	bool has_ended = TryInNewTransaction(*wrapper.statement->context, [&] {
		try {
			rows = BeginRun(wrapper, dependencies, TextsOf(policy_values));
		} catch (const std::exception &error) {
			rows = make_uniq<MaterializedQueryResult>(ErrorData(error));
		}
		return true;
	});
	if (!has_ended) {
		rows = make_uniq<MaterializedQueryResult>(ErrorData("the generic plan has no transaction"));
	}
	return rows ? DuckDBTranslateResult(std::move(rows), result) : lbx_prepared_execute(statement, true, idle, result);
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
