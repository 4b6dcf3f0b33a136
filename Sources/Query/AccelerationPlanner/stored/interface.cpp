// The C interface of lbx_planner.h.
#include "../normal_form/rules.hpp"
#include "stored.hpp"

struct lbx_stored_set {
	const lbx::shared_ptr<lbx::StoredSet> set = lbx::make_shared_ptr<lbx::StoredSet>();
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

static FactsState &StateOf(duckdb_connection connection) {
	return *ContextOf(connection).registered_state->GetOrCreate<FactsState>(FactsState::KEY);
}

} // namespace lbx

using namespace lbx;

void lbx_connection_set_planner_options(duckdb_connection connection, const lbx_planner_options *options) {
	auto &state = StateOf(connection);
	state.options = PlannerOptions{options->derived_rows_min, options->merged_groups_max, options->lookup_rows_min,
	                               options->stored_rows_min};
	state.disabled_rules = {options->disabled_rules, options->disabled_rules + options->disabled_rule_count};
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
	        own.inputs.size()};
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

lbx_stored_set *lbx_stored_set_make(void) {
	return new lbx_stored_set();
}

void lbx_stored_set_release(lbx_stored_set *handle) {
	delete handle;
}

void lbx_connection_set_stored_set(duckdb_connection connection, const lbx_stored_set *handle) {
	StateOf(connection).stored = handle ? handle->set : nullptr;
}

void lbx_connection_extract(duckdb_connection connection, const lbx_extraction *given) {
	StateOf(connection).extraction =
		make_shared_ptr<const Extraction>(Extraction{given->key,
	                                                 {given->conditions, given->conditions + given->condition_count},
	                                                 {given->columns, given->columns + given->column_count},
	                                                 given->is_sorted});
}

bool lbx_facts_is_extracted(const lbx_facts *handle) {
	return handle->facts->extracted != nullptr;
}

bool lbx_connection_has_read_clock(duckdb_connection connection) {
	return StateOf(connection).has_read_clock;
}

bool lbx_stored_set_put(lbx_stored_set *handle, const lbx_facts *extracted, const lbx_snapshot *rows) {
	auto &source = extracted->facts->extracted;
	if (!source || !rows->snapshot->Retype(source->types)) {
		return false;
	}
	handle->set->Put(source->key, make_shared_ptr<const StoredSubquery>(StoredSubquery{*source, rows->snapshot}));
	return true;
}

void lbx_stored_set_remove(lbx_stored_set *handle, lbx_digest key) {
	handle->set->Put(key, nullptr);
}

bool lbx_stored_set_is_current(const lbx_stored_set *handle, lbx_digest key) {
	auto stored = handle->set->Find(key);
	auto has_retired = [](auto &rows) { return rows.expired(); };
	return stored && std::none_of(stored->source.inputs.begin(), stored->source.inputs.end(), has_retired);
}
