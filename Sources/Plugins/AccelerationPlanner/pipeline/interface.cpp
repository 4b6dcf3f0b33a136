// The C interface of lbx_facts.h.
#include "Plugins/AccelerationBasics/terms/aggregate.hpp"
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBPostgres/functions/time/statement_start.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "rewrites.hpp"
#include "search_path_audit.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/prepared_statement_data.hpp"
#include "duckdb/planner/planner.hpp"
#include "duckdb/storage/buffer_manager.hpp"
#include "lbx_generic.h"
#include "lbx_planner.h"

using namespace lbx;
using namespace duckdb;

void lbx_snapshot_set_dataset(lbx_snapshot *handle, const lbx_dataset *dataset) {
	auto &snapshot = *handle->snapshot;
	snapshot.dataset = {dataset->id, dataset->source_snapshot, dataset->loaded_micros};
	for (idx_t i = 0; i < dataset->epoch_count; i++) {
		snapshot.dataset.epochs.emplace_back(dataset->epochs[i].id, dataset->epochs[i].row_groups);
	}
	for (idx_t i = 0; i < snapshot.ColumnCount(); i++) {
		if (StringUtil::CIEquals(snapshot.names[i], dataset->time_column)) {
			snapshot.dataset.time_column = i;
		}
	}
	snapshot.AddSubcolumns();
	KeyHistory::FollowRefresh(handle->snapshot);
}

void lbx_connection_collect_facts(duckdb_connection connection) {
	ContextOf(connection).registered_state->GetOrCreate<FactsState>(FactsState::KEY);
}

lbx_facts *lbx_connection_take_facts(duckdb_connection connection) {
	auto state = FactsState::Of(ContextOf(connection));
	if (!state) {
		return nullptr;
	}
	auto looked_up = std::exchange(state->looked_up, nullptr);
	auto state_read = state->state_read.exchange(0);
	if (!state->facts) {
		return nullptr;
	}
	state->facts->dependencies = looked_up ? looked_up : make_shared_ptr<Dependencies>();
	// DuckDB's own functions of the clock do not tell when they run.
	state->facts->folded = state_read | (state->facts->depends_on & (LBX_STATE_MINUTE | LBX_STATE_CLOCK));
	if (state_read) {
		// A cast of 'now' looks like a constant in the plan.
		state->facts->depends_on |= state_read;
		state->facts->plan.clear();
		state->facts->key.clear();
	}
	return new lbx_facts{std::move(state->facts)};
}

uint64_t lbx_connection_take_binds(duckdb_connection connection) {
	auto state = FactsState::Of(ContextOf(connection));
	return state ? std::exchange(state->binds, 0) : 0;
}

uint64_t lbx_connection_scanned_rows(duckdb_connection connection) {
	return ScanBudget::Of(ContextOf(connection))->TakeRead();
}

bool lbx_connection_reserve(duckdb_connection connection, int64_t bytes) {
	auto &buffers = BufferManager::GetBufferManager(ContextOf(connection));
	try {
		bytes < 0 ? buffers.FreeReservedMemory(-bytes) : buffers.ReserveMemory(bytes);
		return true;
	} catch (const std::exception &) {
		return false;
	}
}

lbx_facts_view lbx_facts_read(const lbx_facts *handle) {
	auto &facts = *handle->facts;
	return {facts.depends_on,
	        facts.folded,
	        facts.is_postgres,
	        facts.aggregates_tables,
	        HasTemplates(facts),
	        facts.is_reusable,
	        facts.relations.size(),
	        HasTemplates(facts) ? 0 : facts.aggregates.size(),
	        const_data_ptr_cast(facts.key.data()),
	        facts.key.size(),
	        facts.declined_text.c_str(),
	        facts.rewrites.size()};
}

lbx_rewrite_note lbx_facts_rewrite(const lbx_facts *handle, size_t index) {
	auto &note = handle->facts->rewrites[index];
	return {note.name.c_str(), note.text.c_str()};
}

bool lbx_facts_is_rewritten(const lbx_facts *handle) {
	return handle->facts->is_rewritten;
}

lbx_traced_step lbx_facts_step(const lbx_facts *handle, size_t index) {
	auto &steps = handle->facts->steps;
	return index < steps.size() ? lbx_traced_step{steps[index].name.c_str(), steps[index].plan.c_str()}
	                            : lbx_traced_step{};
}

lbx_relation_facts lbx_facts_relation(const lbx_facts *handle, size_t index) {
	auto &relation = handle->facts->relations[index];
	auto result = relation.numbers;
	result.schema = relation.schema.c_str();
	result.name = relation.name.c_str();
	result.source_snapshot = relation.source_snapshot.c_str();
	return result;
}

lbx_aggregate *lbx_facts_aggregate(const lbx_facts *handle, size_t index) {
	return new lbx_aggregate{handle->facts->aggregates[index]};
}

void lbx_facts_release(lbx_facts *handle) {
	delete handle;
}

lbx_dependencies *lbx_facts_dependencies(const lbx_facts *handle) {
	return new lbx_dependencies{handle->facts->dependencies};
}

// As HoldIn. In tests each name is then looked up again, whatever that has remembered.
static bool AuditedHold(const Dependencies &dependencies, const CatalogState &state) {
	bool holds = dependencies.HoldIn(state);
	for (idx_t i = 0; holds && RunsCostlyChecks() && i < dependencies.lookups.size(); i++) {
		auto &lookup = dependencies.lookups[i];
		auto entry = FindEntry(state, lookup.schema, lookup.name);
		LBX_INVARIANT(lookup.was_found ? entry && entry == lookup.entry.lock() : !entry,
		              "the names of a plan that is kept stand for the same relations");
	}
	return holds;
}

bool lbx_dependencies_hold(const lbx_dependencies *handle) {
	auto &dependencies = *handle->dependencies;
	try {
		return !dependencies.catalog || AuditedHold(dependencies, *dependencies.catalog->State());
	} catch (const std::exception &) {
		return false;
	}
}

void lbx_dependencies_release(lbx_dependencies *handle) {
	delete handle;
}

void lbx::KeepPlan(ClientContext &context, PreparedStatementData &data, const lbx_dependencies *kept) {
	if (!kept || !kept->dependencies->catalog) {
		return;
	}
	auto &dependencies = *kept->dependencies;
	auto &transaction = RelationTransaction::Get(context, *dependencies.catalog);
	if (!transaction.CurrentOverlay(context) && AuditedHold(dependencies, *transaction.state)) {
		auto has_search_path = [&] {
			auto query = data.unbound_statement ? QueryOf(*data.unbound_statement) : nullptr;
			return !query || HasNotedSearchPath(context, *query, dependencies, *transaction.state);
		};
		LBX_INVARIANT(PassesAudit(has_search_path), "a kept plan depends on the names that it has not found");
		data.properties.read_databases.erase(dependencies.catalog->GetName());
		data.properties.RegisterDBRead(*dependencies.catalog, context);
	}
}

static bool BindForValues(ClientContext &context, PreparedStatementWrapper &wrapper) {
	auto &old = *wrapper.statement->data;
	DialectState::Binding binding(*DialectState::Of(context), old.unbound_statement.get());
	Planner planner(context);
	planner.parameter_data = wrapper.values;
	planner.CreatePlan(old.unbound_statement->Copy());
	if (!planner.plan || !planner.properties.bound_all_parameters) {
		return false;
	}
	auto plan = Optimizer(*planner.binder, context).Optimize(std::move(planner.plan));
	auto data = make_shared_ptr<PreparedStatementData>(old.statement_type);
	data->physical_plan = PhysicalPlanGenerator(context).Plan(std::move(plan));
	data->names = planner.names;
	data->types = planner.types;
	data->value_map = std::move(planner.value_map);
	data->properties = planner.properties;
	data->properties.parameter_count = old.properties.parameter_count;
	data->properties.always_require_rebind = false;
	data->unbound_statement = std::move(old.unbound_statement);
	wrapper.statement->data = std::move(data);
	return true;
}

bool lbx::TryInNewTransaction(ClientContext &context, const std::function<bool()> &body) {
	bool result = false;
	auto run = [&] {
		// An internal error that reached the transaction would invalidate the instance.
		try {
			result = body();
		} catch (const std::exception &) {
			result = false;
		}
	};
	try {
		// A result that was not read to its end still has its transaction, with an old catalog and an old now().
		context.CancelTransaction();
		context.RunFunctionInTransaction(run);
	} catch (const std::exception &) {
		return false;
	}
	return result;
}

bool lbx_prepared_bind(duckdb_prepared_statement statement, const lbx_dependencies *kept, bool may_replace) {
	auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
	auto &context = *wrapper.statement->context;
	return TryInNewTransaction(context, [&] {
		KeepPlan(context, *wrapper.statement->data, kept);
		return !wrapper.statement->data->RequireRebind(context, &wrapper.values) ||
		       (may_replace && BindForValues(context, wrapper));
	});
}

void lbx_prepared_expire(duckdb_prepared_statement statement) {
	reinterpret_cast<PreparedStatementWrapper *>(statement)->statement->data->properties.always_require_rebind = true;
}

void lbx_prepared_keep_moment(duckdb_prepared_statement statement) {
	reinterpret_cast<PreparedStatementWrapper *>(statement)->statement->data->properties.always_require_rebind = false;
}

bool lbx_connection_take_statement_start_read(duckdb_connection connection) {
	auto &states = *ContextOf(connection).registered_state;
	bool was_read = states.Get<ClientContextState>(STATEMENT_START_READ_KEY) != nullptr;
	states.Remove(STATEMENT_START_READ_KEY);
	return was_read;
}
