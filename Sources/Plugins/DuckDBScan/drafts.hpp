// Users' macros and types lie in schema main of the system catalog, which all connections share. What a client's transaction makes or drops is kept
// apart until it commits. A connection that has such drafts finds them first, because the engine looks into our schemas before its own.
#pragma once
#include "engine.hpp"

#include "duckdb/catalog/catalog_entry.hpp"
#include "duckdb/parser/parsed_data/create_info.hpp"

#include <map>
#include <mutex>

namespace lbx {

// Makes it an entry of the system catalog that takes the place of another of its name.
void MakeInternal(duckdb::CreateInfo &info, const string &schema);
// Null, or a malloc'ed message of what `body` has thrown. It gets the system catalog.
char *InTransaction(duckdb_connection connection, const std::function<void(ClientContext &, duckdb::Catalog &)> &body);

class Drafts {
public:
	// Into the context's drafts, or else the system catalog. `info` is null for what is dropped.
	static void Define(ClientContext &context, duckdb::CatalogType type, const string &name, duckdb::unique_ptr<duckdb::CreateInfo> info);
	// As the context sees it; null where there is none of that very type.
	static optional_ptr<duckdb::CatalogEntry> Find(ClientContext &context, duckdb::CatalogType type, const string &name);
	// For the engine's own search: null lets it go on. Throws for what was dropped.
	static optional_ptr<duckdb::CatalogEntry> Lookup(ClientContext &context, const duckdb::EntryLookupInfo &lookup);
	static bool IsDropped(ClientContext &context, duckdb::CatalogType type, const string &name);

	// Inside one transaction of the context, so that others see all of them or none.
	void Publish(ClientContext &context);

private:
	struct Draft {
		duckdb::unique_ptr<duckdb::CreateInfo> info;
		duckdb::unique_ptr<duckdb::CatalogEntry> entry;
	};
	static const Draft *Drafted(ClientContext &context, duckdb::CatalogType type, const string &name);

	std::mutex lock;
	// By type and the name in lower case.
	std::map<std::pair<duckdb::CatalogType, string>, Draft> drafts;
};

} // namespace lbx
