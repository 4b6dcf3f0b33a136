// One finished plan for all values of a statement's parameters, of the clock and of its policies (ADR 0052).
//
// A small one has no fast path but key sets, and runs on its caller's thread within an allowance of rows. Any other
// must take the same fast paths as the plan for its first run's values. Its aggregates are templates.
#include "../narrow/key_sets.hpp"
#include "../pipeline/rewrites.hpp"
#include "../slots/slots.hpp"
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"
#include "Plugins/AccelerationRuntime/reruns/own_tasks.hpp"
#include "Plugins/AccelerationRuntime/small_results/direct_run.hpp"
#include "Plugins/AccelerationRuntime/small_results/small_results.hpp"
#include "Plugins/AccelerationRuntime/stages/parts.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/optimizer/optimizer.hpp"
#include "lbx_generic.h"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/client_config.hpp"
#include "duckdb/main/materialized_query_result.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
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

// A part at a holder is a statement without parameters, and has values of its own.
const ParameterValues &ValuesOf(PreparedStatementWrapper &wrapper) {
	auto received = wrapper.values.empty() ? ReceivedValues(*wrapper.statement->context) : nullptr;
	return received ? *received : wrapper.values;
}

// What a plan has set on its connection while it was made.
struct PlanningScope {
	~PlanningScope() {
		SkipOptimizerRules(context, {});
		ShareTasksWithWorkers(context);
	}

	ClientContext &context;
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

// Whether each large scan has selective conditions or gets keys from a join.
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
	return !AnyOperator(plan, gives_many);
}

idx_t ExtraRows(const KeySetReach &reach) {
	idx_t rows = 0;
	for (auto &[table, scan] : reach.scans) {
		rows += scan.has_join_keys ? 2 * scan.relation_rows : 0;
	}
	return MinValue(rows, FILTERED_ROWS_MAX);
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

// Whether `own`, with the first run's values, does all that the plan for those values does.
bool KeepsAcceleration(const QueryFacts &own, const QueryFacts &reference) {
	auto is_kept = [&](const RewriteNote &note) {
		auto is_fast_path = [&](const Rewrite &row) { return row.kind == Rewrite::FAST_PATH && note.name == row.name; };
		auto is_same = [&](const RewriteNote &other) { return other.name == note.name && !other.obstacle; };
		return note.obstacle || std::none_of(Rewrites().begin(), Rewrites().end(), is_fast_path) ||
		       std::any_of(own.rewrites.begin(), own.rewrites.end(), is_same);
	};
	auto is_alike = [](auto &one, auto &other) {
		return one->RunsWhole() ? other->RunsWhole() : one->Key() == other->Key() && one->top.count == other->top.count;
	};
	return std::all_of(reference.rewrites.begin(), reference.rewrites.end(), is_kept) &&
	       own.derived_aggregates.size() == reference.derived_aggregates.size() &&
	       std::equal(own.aggregates.begin(), own.aggregates.end(), reference.aggregates.begin(),
	                  reference.aggregates.end(), is_alike);
}

class GenericPlanner {
public:
	GenericPlanner(PreparedStatementWrapper &wrapper, lbx_policy_values policy_values, const QueryFacts *reference)
		: wrapper(wrapper), context(*wrapper.statement->context), state(*FactsState::Of(context)),
		  old(*wrapper.statement->data), values{ValuesOf(wrapper), TextsOf(policy_values)}, reference(reference) {}

	// Returns why there is no such plan, or null.
	const char *PlanWithPins(bool is_small) {
		for (;;) {
			auto count = pinned.size();
			auto obstacle = Attempt(is_small);
			if (obstacle && !is_small && pinned.size() == count) {
				pinned.merge(Slots::UncomparedParameters(*QueryOf(*old.unbound_statement), wrapper.values));
			}
			if (!obstacle || pinned.size() == count) {
				return obstacle;
			}
		}
	}

private:
	static constexpr const char *NEEDS_VALUES = "it cannot be planned without its values";
	static constexpr const char *READS_STATE = "it depends on other state than the transaction's time";

	const char *Attempt(bool is_small) {
		try {
			return Plan(is_small);
		} catch (Slots::ValuesWanted &wanted) {
			pinned.merge(wanted.names);
		} catch (const std::exception &) {
			// The plan for the values has met what is the statement's own fault.
		}
		return NEEDS_VALUES;
	}

	const char *Plan(bool is_small) {
		auto statement = make_uniq<GenericStatement>();
		auto &slots = statement->slots;
		auto typed = old.unbound_statement->Copy();
		statement->node = QueryOf(*typed)->Copy();
		std::tie(statement->query, statement->named_param_map) = std::tie(typed->query, typed->named_param_map);
		slots.is_small = is_small;
		Slots::Planning planning(slots, values);
		slots.TypeParameters(*QueryOf(*typed), pinned);

		DialectState::Binding binding(*DialectState::Of(context), old.unbound_statement.get());
		PlanningScope scope{context};
		auto clock_reads = ClockReadsOfThread();
		Planner planner(context);
		planner.CreatePlan(std::move(typed));
		if (auto obstacle = ObstacleOf(planner); obstacle || state.facts->depends_on) {
			return obstacle ? obstacle : READS_STATE;
		} else if (is_small) {
			// The last two make hash tables as large as a key's whole range. The others scan a relation twice.
			SkipOptimizerRules(context, {OptimizerType::WINDOW_SELF_JOIN, OptimizerType::LATE_MATERIALIZATION,
			                             OptimizerType::TOP_N_WINDOW_ELIMINATION, OptimizerType::COMMON_SUBPLAN,
			                             OptimizerType::JOIN_FILTER_PUSHDOWN, OptimizerType::STATISTICS_PROPAGATION});
		}
		slots.NoteTexts(planner.value_map);
		auto plan = Optimizer(*planner.binder, context).Optimize(std::move(planner.plan));
		// A call that has run by now, and not for a slot, has left its value in the plan.
		if (clock_reads + slots.ClockReads() != ClockReadsOfThread() || state.state_read || state.facts->depends_on) {
			return READS_STATE;
		} else if (!slots.Fit(values.parameters)) {
			return "a text parameter is used as a value of another type";
		} else if (auto obstacle = is_small ? MakeSmall(*planner.binder, plan, *statement) : CompareWithReference()) {
			return obstacle;
		}
		auto data = make_shared_ptr<PreparedStatementData>(old.statement_type);
		data->physical_plan = PhysicalPlanGenerator(context).Plan(std::move(plan));
		statement->direct = is_small ? small::PlanDirectRun(data->physical_plan->Root()) : nullptr;
		std::tie(data->names, data->types, data->properties) =
			std::tie(planner.names, planner.types, planner.properties);
		data->properties.parameter_count = old.properties.parameter_count;
		data->properties.always_require_rebind = false;
		state.facts->rewrites.push_back({GENERIC_PLAN});
		// The slot of now() does not show that only its date is used.
		state.facts->depends_on =
			reference && reference->depends_on == LBX_STATE_MINUTE ? LBX_STATE_MINUTE : slots.ClockState();
		state.facts->is_rewritten = true;
		data->unbound_statement = std::move(statement);
		wrapper.statement->data = std::move(data);
		return nullptr;
	}

	const char *MakeSmall(Binder &binder, LogicalPlan &plan, GenericStatement &statement) {
		auto reach = AddKeySets(context, state.options, plan).first;
		if (!ReadsFewRows(*plan, reach)) {
			return "it is expected to read many rows";
		} else if (reach.joins > 0) {
			state.facts->rewrites.push_back({KEY_SETS});
		}
		statement.extra_rows = ExtraRows(reach);
		small::UseEverywhere(binder, plan);
		KeepTasksOnOwnThread(context);
		return nullptr;
	}

	const char *CompareWithReference() {
		auto instance = InstantiateAll(context, *state.facts, nullptr, false);
		bool is_as_fast = instance && (!reference || KeepsAcceleration(*instance, *reference));
		return is_as_fast ? nullptr : "one of its fast paths needs its values";
	}

	PreparedStatementWrapper &wrapper;
	ClientContext &context;
	FactsState &state;
	PreparedStatementData &old;
	const RunValues values;
	const QueryFacts *const reference;
	std::set<string> pinned;
};

GenericStatement &GenericOf(PreparedStatementWrapper &wrapper) {
	return static_cast<GenericStatement &>(*wrapper.statement->data->unbound_statement);
}

// Inside a transaction. `kept` is null if the plan holds statistics of tables, which any change of the catalog may end.
void FillSlotsOfRun(PreparedStatementWrapper &wrapper, const lbx_dependencies *kept, lbx_policy_values policy_values) {
	auto &context = *wrapper.statement->context;
	auto &data = *wrapper.statement->data;
	KeepPlan(context, data, kept);
	if (data.RequireRebind(context, &wrapper.values)) {
		throw BinderException("lbx:replan a relation was replaced after the generic plan was made");
	}
	GenericOf(wrapper).slots.Fill(context, {ValuesOf(wrapper), TextsOf(policy_values)});
}

// Inside a transaction. Returns the rows of a direct run, or null if DuckDB's executor is to run the plan now.
unique_ptr<QueryResult> BeginSmallRun(PreparedStatementWrapper &wrapper, const lbx_dependencies *dependencies,
                                      lbx_policy_values policy_values) {
	auto &context = *wrapper.statement->context;
	auto &generic = GenericOf(wrapper);
	DialectState::Binding binding(*DialectState::Of(context), &generic);
	// The plan took nothing from statistics. A scan fails by itself if its table has outgrown them.
	FillSlotsOfRun(wrapper, dependencies, policy_values);
	RowAllowance::Of(context)->Renew(generic.extra_rows);
	if (generic.direct) {
		return small::RunDirectly(context, *generic.direct, *wrapper.statement->data);
	}
	KeepTasksOnOwnThread(context);
	IdleMetrics::Keep(context, true);
	return nullptr;
}

} // namespace

} // namespace lbx

using namespace lbx;

const char *lbx_generic_make(duckdb_prepared_statement statement, lbx_policy_values policy_values,
                             const lbx_facts *reference, bool is_small) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	auto state = FactsState::Of(context);
	if (!state || !state->admit || !state->IsEnabled(GENERIC_PLAN) || (is_small && !state->IsEnabled(KEY_SETS))) {
		return "generic plans or key sets are turned off";
	} else if (ConnectionState::Of(context)->drafts ||
	           wrapper.statement->data->statement_type != StatementType::SELECT_STATEMENT) {
		return "it is no query, or its transaction has changed functions or types";
	}
	const char *obstacle = nullptr;
	bool has_ended = TryInNewTransaction(context, [&] {
		GenericPlanner planner(wrapper, policy_values, reference ? reference->facts.get() : nullptr);
		return obstacle = planner.PlanWithPins(is_small), true;
	});
	return has_ended ? obstacle : "it cannot be planned without its values";
}

bool lbx_generic_fits(duckdb_prepared_statement statement) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	return GenericOf(wrapper).slots.Fit(ValuesOf(wrapper));
}

lbx_facts *lbx_generic_instantiate(duckdb_prepared_statement statement, const lbx_facts *facts,
                                   const lbx_dependencies *kept, lbx_policy_values policy_values, bool *is_outdated) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	unique_ptr<QueryFacts> instance;
	TryInNewTransaction(context, [&] {
		DialectState::Binding binding(*DialectState::Of(context), &GenericOf(wrapper));
		try {
			FillSlotsOfRun(wrapper, kept, policy_values);
			instance = InstantiateAll(context, *facts->facts, nullptr, false);
		} catch (const BinderException &) {
			*is_outdated = true;
		}
		return true;
	});
	if (!instance) {
		return nullptr;
	}
	instance->key += instance->key.empty() ? "" : GenericOf(wrapper).slots.ValuesKey();
	RowAllowance::Of(context)->Lift();
	return new lbx_facts{std::move(instance)};
}

duckdb_state lbx_generic_execute(duckdb_prepared_statement statement, const lbx_dependencies *dependencies,
                                 lbx_policy_values policy_values, lbx_idle idle, duckdb_result *result) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	unique_ptr<QueryResult> rows;
	bool has_ended = TryInNewTransaction(*wrapper.statement->context, [&] {
		try {
			rows = BeginSmallRun(wrapper, dependencies, policy_values);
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
