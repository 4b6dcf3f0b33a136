#include "dependencies.hpp"

#include "duckdb/main/client_context.hpp"

namespace lbx {
using namespace duckdb;

shared_ptr<BindLog> BindLog::Of(ClientContext &context) {
	return context.registered_state->Get<BindLog>(KEY);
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
	lookups.push_back({schema, name, entry != nullptr, entry});
}

void NoteClockRead(ClientContext &context) {
	if (auto state = BindLog::Of(context)) {
		state->has_read_clock = true;
	}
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
		bool is_alias = lookup.schema == DEFAULT_SCHEMA;
		shared_ptr<CatalogEntry> current;
		if (auto schema = state.schemas.find(is_alias ? "public" : lookup.schema); schema != state.schemas.end()) {
			auto &entries = is_alias ? schema->second->aliases : schema->second->entries;
			auto found = entries.find(lookup.name);
			current = found == entries.end() ? nullptr : found->second;
		}
		if (lookup.was_found != (current != nullptr) || current != lookup.entry.lock()) {
			return false;
		}
	}
	checked_version = state.version;
	return true;
}

} // namespace lbx
