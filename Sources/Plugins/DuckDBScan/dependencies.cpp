#include "dependencies.hpp"

#include "duckdb/main/client_context.hpp"

namespace lbx {
using namespace duckdb;

shared_ptr<BindLog> BindLog::Of(ClientContext &context) {
	return context.registered_state->Get<BindLog>(KEY);
}

shared_ptr<CatalogEntry> FindEntry(const CatalogState &state, const string &schema_name, const string &name) {
	bool is_alias = schema_name == DEFAULT_SCHEMA;
	auto schema = state.schemas.find(is_alias ? "public" : schema_name);
	if (schema == state.schemas.end()) {
		return nullptr;
	}
	auto &entries = is_alias ? schema->second->aliases : schema->second->entries;
	auto found = entries.find(name);
	return found == entries.end() ? nullptr : found->second;
}

string DatasetDefinition(const CatalogEntry *entry) {
	bool is_relation = entry && entry->type == CatalogType::TABLE_ENTRY;
	auto rows = is_relation ? entry->Cast<RelationEntry>().relation.snapshot.get() : nullptr;
	if (!rows || rows->dataset.id.empty()) {
		return "";
	}
	auto text = rows->dataset.id + (rows->is_postgres ? " postgres" : " duckdb");
	for (idx_t i = 0; i < rows->ColumnCount(); i++) {
		auto &type = rows->types[i];
		text.append(1, '\0').append(rows->names[i]).append(1, '\0').append(1, char(type.id()));
		text += type.AuxInfo() ? type.ToString() : "";
	}
	return text;
}

void NoteDependency(ClientContext &context, RelationCatalog &catalog, const string &schema, const string &name,
                    const shared_ptr<CatalogEntry> &entry) {
	auto state = BindLog::Of(context);
	if (!state) {
		return;
	}
	if (!state->looked_up) {
		state->looked_up = make_shared_ptr<Dependencies>();
	}
	state->looked_up->catalog = &catalog;
	auto &lookups = state->looked_up->lookups;
	for (auto &known : lookups) {
		if (known.name == name && known.schema == schema && known.entry.lock() == entry) {
			return;
		}
	}
	lookups.push_back({schema, name, entry != nullptr, entry, DatasetDefinition(entry.get())});
}

void NoteStateRead(ClientContext &context, lbx_state state) {
	if (auto log = BindLog::Of(context)) {
		log->state_read |= state;
	}
}

static bool IsUnchanged(const Dependencies::Lookup &lookup, const shared_ptr<CatalogEntry> &current) {
	return lookup.was_found == (current != nullptr) && current == lookup.entry.lock();
}

bool Dependencies::HoldIn(const CatalogState &state) const {
	if (watched && *watched != watched_value) {
		return false;
	}
	if (std::any_of(awaited.begin(), awaited.end(), [](auto &token) { return token.expired(); })) {
		return false;
	}
	if (checked_version == state.version) {
		return true;
	}
	for (auto &lookup : lookups) {
		if (!IsUnchanged(lookup, FindEntry(state, lookup.schema, lookup.name))) {
			return false;
		}
	}
	checked_version = state.version;
	return true;
}

bool Dependencies::KeepDefinitionsIn(const CatalogState &state) const {
	return HoldIn(state) || std::all_of(lookups.begin(), lookups.end(), [&](const Lookup &lookup) {
			   auto current = FindEntry(state, lookup.schema, lookup.name);
			   return IsUnchanged(lookup, current) ||
		              (!lookup.definition.empty() && lookup.definition == DatasetDefinition(current.get()));
		   });
}

} // namespace lbx
