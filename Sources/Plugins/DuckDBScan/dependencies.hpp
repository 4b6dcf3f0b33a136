// What a bind has read beside its statement: names in the catalog, and state such as the clock.
#pragma once
#include "catalog.hpp"
#include "lbx_state.h"

#include "duckdb/main/client_context_state.hpp"

namespace lbx {

struct Dependencies {
	struct Lookup {
		string schema, name;
		bool was_found;
		weak_ptr<duckdb::CatalogEntry> entry;
		// Of a dataset: see DatasetDefinition.
		string definition;
	};
	bool HoldIn(const CatalogState &state) const;
	// The same, but a dataset may have other rows by now.
	bool KeepDefinitionsIn(const CatalogState &state) const;

	RelationCatalog *catalog = nullptr;
	vector<Lookup> lookups;
	// Of a plan that has looked for stored subqueries: how often those had changed.
	shared_ptr<std::atomic<uint64_t>> watched;
	uint64_t watched_value = 0;
	// Each expires when a join index is built that the plan does without.
	vector<std::weak_ptr<void>> awaited;
	// The last state in which they held.
	mutable std::atomic<uint64_t> checked_version{0};
};

struct BindLog : duckdb::ClientContextState {
	static constexpr const char *KEY = "lbx_facts";
	// Null on a connection that keeps none.
	static shared_ptr<BindLog> Of(ClientContext &context);

	shared_ptr<Dependencies> looked_up;
	// What evaluated calls have read. A call that ran during planning has left its value in the plan.
	std::atomic<lbx_state> state_read{0};
};

// What a published name stands for, or null.
shared_ptr<duckdb::CatalogEntry> FindEntry(const CatalogState &state, const string &schema, const string &name);
// All that a bind reads of a dataset but its rows. Empty for any other entry.
string DatasetDefinition(const duckdb::CatalogEntry *entry);

void NoteDependency(ClientContext &context, RelationCatalog &catalog, const string &schema, const string &name,
                    const shared_ptr<duckdb::CatalogEntry> &entry);
void NoteStateRead(ClientContext &context, lbx_state state);
// See lbx_function_declare.
lbx_state DeclaredState(const string &function);

} // namespace lbx
