// The C interface of lbx_planner.h.
#include "../normal_form/rules.hpp"
#include "stored.hpp"

struct lbx_stored_set {
	const lbx::shared_ptr<lbx::StoredSet> set;
};

namespace lbx {

shared_ptr<const StoredSubquery> StoredSet::Find(const Digest &key) const {
	std::lock_guard<std::mutex> guard(lock);
	auto found = entries.find(key);
	return found == entries.end() ? nullptr : found->second;
}

// What it replaces is released outside the lock.
void StoredSet::Put(const Digest &key, shared_ptr<const StoredSubquery> stored) {
	std::lock_guard<std::mutex> guard(lock);
	std::swap(entries[key], stored);
	if (!entries[key]) {
		entries.erase(key);
	}
	(*changes)++;
}

bool StoredSet::Replace(const StoredSubquery &known, shared_ptr<const StoredSubquery> patched) {
	std::lock_guard<std::mutex> guard(lock);
	auto found = entries.find(known.source.key);
	if (found == entries.end() || found->second.get() != &known) {
		return false;
	}
	std::swap(found->second, patched);
	return true;
}

static FactsState &StateOf(duckdb_connection connection) {
	return *ContextOf(connection).registered_state->GetOrCreate<FactsState>(FactsState::KEY);
}

} // namespace lbx

using namespace lbx;

void lbx_connection_set_planner_options(duckdb_connection connection, const lbx_planner_options *options) {
	auto &state = StateOf(connection);
	state.options = PlannerOptions{options->derived_rows_min, options->merged_groups_max, options->lookup_rows_min,
	                               options->stored_rows_min,  options->verifies,          options->traces};
	state.disabled_rewrites = {options->disabled_rules, options->disabled_rules + options->disabled_rule_count};
}

size_t lbx_facts_subquery_count(const lbx_facts *handle) {
	return handle->facts->subqueries ? handle->facts->subqueries->size() : 0;
}

lbx_subquery lbx_facts_subquery(const lbx_facts *handle, size_t index) {
	auto &own = (*handle->facts->subqueries)[index];
	return {own.key,
	        own.parent,
	        own.share,
	        own.is_served,
	        own.columns.data(),
	        own.columns.size(),
	        own.conditions.size(),
	        own.inputs.size(),
	        own.only_adds_columns};
}

bool lbx_facts_subquery_fits(const lbx_facts *handle, size_t index) {
	return (*handle->facts->subqueries)[index].fits;
}

lbx_subquery_condition lbx_facts_subquery_condition(const lbx_facts *handle, size_t index, size_t condition) {
	auto &own = (*handle->facts->subqueries)[index].conditions[condition];
	auto result = own.flags;
	std::tie(result.columns, result.column_count) = std::tuple(own.columns.data(), own.columns.size());
	return result;
}

lbx_subquery_input lbx_facts_subquery_input(const lbx_facts *handle, size_t index, size_t input) {
	auto &own = (*handle->facts->subqueries)[index].inputs[input];
	return {own.first.c_str(), own.second.c_str()};
}

void *lbx_facts_retain_live(const lbx_facts *handle, size_t relation, void (*retain)(void *)) {
	auto live = handle->facts->relations[relation].live.lock();
	return live ? (retain(live->Context()), live->Context()) : nullptr;
}

lbx_stored_set *lbx_stored_set_make(lbx_table_version version) {
	return new lbx_stored_set{make_shared_ptr<StoredSet>(version)};
}

void lbx_stored_set_handle_patches(lbx_stored_set *handle, lbx_table_version snapshot, lbx_patch_handler handler,
                                   void *context) {
	handle->set->snapshot = snapshot;
	handle->set->request_patch = [handler, context](auto... arguments) { handler(context, arguments...); };
}

void lbx_stored_set_release(lbx_stored_set *handle) {
	delete handle;
}

void lbx_connection_set_stored_set(duckdb_connection connection, const lbx_stored_set *handle) {
	StateOf(connection).stored = handle ? handle->set : nullptr;
}

void lbx_connection_accept_stale(duckdb_connection connection, uint64_t oldest) {
	if (auto state = FactsState::Of(ContextOf(connection))) {
		state->oldest_accepted = oldest;
	}
}

bool lbx_facts_stored_choices_hold(duckdb_connection connection, const lbx_facts *handle) {
	auto &choices = handle->facts->stored_choices;
	auto holds = [&](const StoredChoice &choice) { return choice.Holds(ContextOf(connection)); };
	return handle->facts->AssumptionsHold(ContextOf(connection)) &&
	       (!choices || std::all_of(choices->begin(), choices->end(), holds));
}

uint64_t lbx_facts_stale_since(const lbx_facts *handle) {
	uint64_t oldest = 0;
	for (idx_t i = 0; handle->facts->stored_choices && i < handle->facts->stored_choices->size(); i++) {
		auto since = (*handle->facts->stored_choices)[i].stale_since;
		oldest = since != 0 && (oldest == 0 || since < oldest) ? since : oldest;
	}
	return oldest;
}

bool lbx_facts_is_restricted(const lbx_facts *handle) {
	return handle->facts->is_restricted;
}

bool lbx_dependencies_keep_definitions(const lbx_dependencies *handle) {
	auto &dependencies = *handle->dependencies;
	return !dependencies.catalog || dependencies.KeepDefinitionsIn(*dependencies.catalog->State());
}

void lbx_connection_extract(duckdb_connection connection, const lbx_extraction *given) {
	StateOf(connection).extraction =
		make_shared_ptr<Extraction>(Extraction{given->key,
	                                           {given->conditions, given->conditions + given->condition_count},
	                                           {given->columns, given->columns + given->column_count},
	                                           given->is_sorted});
}

bool lbx_facts_is_extracted(const lbx_facts *handle) {
	return handle->facts->extracted != nullptr;
}

const char *lbx_extracted_sql(const lbx_facts *handle) {
	return handle->facts->extracted->sql.c_str();
}

bool lbx_extracted_pin_tables(duckdb_connection connection, const lbx_facts *handle) {
	auto &state = StateOf(connection);
	auto scans = ScanContext::Of(ContextOf(connection));
	ScanContext::Snapshots pinned;
	try {
		for (auto &input : handle->facts->extracted->inputs) {
			auto &rows = state.extraction->inputs.emplace_back(input.rows.lock());
			if (auto table = input.table.lock()) {
				input.rows = rows = pinned[table] = table->Scan(scans->token);
				input.snapshot = state.stored->SnapshotOf(input, scans->token);
			}
			if (!rows) {
				return false;
			}
		}
	} catch (const std::exception &) {
		return false;
	}
	scans->Pin(std::move(pinned));
	return handle->facts->AssumptionsHold(ContextOf(connection));
}

bool lbx_connection_has_read_clock(duckdb_connection connection) {
	return StateOf(connection).state_read & LBX_STATE_CLOCK;
}

bool lbx_stored_set_put(lbx_stored_set *handle, const lbx_facts *extracted, const lbx_snapshot *rows,
                        uint64_t current_at) {
	auto &source = extracted->facts->extracted;
	if (!source || !rows->snapshot->Retype(source->types)) {
		return false;
	}
	handle->set->Put(source->key,
	                 shared_ptr<const StoredSubquery>(new StoredSubquery{*source, rows->snapshot, current_at}));
	return true;
}

void lbx_stored_set_remove(lbx_stored_set *handle, lbx_digest key) {
	handle->set->Put(key, nullptr);
}

lbx_stored_inputs lbx_stored_set_check(lbx_stored_set *handle, lbx_digest key, uint64_t now) {
	return handle->set->Check(key, now);
}
