#include "drafts.hpp"
#include "connection.hpp"
#include "lbx_dialect.h"

#include "duckdb/catalog/catalog_entry/scalar_macro_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/schema_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/table_macro_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/type_catalog_entry.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/parser/parsed_data/drop_info.hpp"

namespace lbx {

using namespace duckdb;

char *InTransaction(duckdb_connection connection, const std::function<void(ClientContext &, Catalog &)> &body) {
	try {
		auto &context = *reinterpret_cast<Connection *>(connection)->context;
		context.RunFunctionInTransaction([&]() { body(context, Catalog::GetSystemCatalog(context)); });
		return nullptr;
	} catch (const std::exception &error) {
		return strdup(ErrorData(error).Message().c_str());
	}
}

void MakeInternal(CreateInfo &info, const string &schema) {
	info.catalog = SYSTEM_CATALOG;
	info.schema = schema;
	info.temporary = true;
	info.internal = true;
	info.on_conflict = OnCreateConflict::REPLACE_ON_CONFLICT;
}

static optional_ptr<CatalogEntry> Published(ClientContext &context, CatalogType type, const string &name) {
	auto entry = Catalog::GetSystemCatalog(context).GetEntry(context, DEFAULT_SCHEMA, EntryLookupInfo(type, name), OnEntryNotFound::RETURN_NULL);
	return entry && entry->type == type ? entry : nullptr;
}

static void PublishOne(ClientContext &context, CatalogType type, const string &name, CreateInfo *info) {
	auto &catalog = Catalog::GetSystemCatalog(context);
	if (info && type == CatalogType::TYPE_ENTRY) {
		catalog.CreateType(context, info->Cast<CreateTypeInfo>());
	} else if (info) {
		catalog.CreateFunction(context, info->Cast<CreateMacroInfo>());
	} else if (Published(context, type, name)) {
		DropInfo drop;
		drop.type = type;
		drop.name = name;
		drop.allow_drop_internal = true;
		catalog.GetSchema(context, DEFAULT_SCHEMA).DropEntry(context, drop);
	}
}

// An entry takes the bodies out of what it is made of.
static unique_ptr<CatalogEntry> EntryOf(ClientContext &context, CatalogType type, unique_ptr<CreateInfo> info) {
	auto &catalog = Catalog::GetSystemCatalog(context);
	auto &schema = catalog.GetSchema(context, DEFAULT_SCHEMA);
	if (type == CatalogType::TYPE_ENTRY) {
		return make_uniq<TypeCatalogEntry>(catalog, schema, info->Cast<CreateTypeInfo>());
	}
	if (type == CatalogType::TABLE_MACRO_ENTRY) {
		return make_uniq<TableMacroCatalogEntry>(catalog, schema, info->Cast<CreateMacroInfo>());
	}
	return make_uniq<ScalarMacroCatalogEntry>(catalog, schema, info->Cast<CreateMacroInfo>());
}

void Drafts::Define(ClientContext &context, CatalogType type, const string &name, unique_ptr<CreateInfo> info) {
	if (info) {
		MakeInternal(*info, DEFAULT_SCHEMA);
	}
	auto own = ConnectionState::Of(context)->drafts;
	if (!own) {
		return PublishOne(context, type, name, info.get());
	}
	auto entry = info ? EntryOf(context, type, info->Copy()) : nullptr;
	bool is_nothing = !info && !Published(context, type, name);
	std::lock_guard<std::mutex> guard(own->lock);
	if (is_nothing) {
		own->drafts.erase({type, StringUtil::Lower(name)});
	} else {
		own->drafts[{type, StringUtil::Lower(name)}] = {std::move(info), std::move(entry)};
	}
}

// A transaction defines nothing while one of its statements is being bound, so the draft stays.
const Drafts::Draft *Drafts::Drafted(ClientContext &context, CatalogType type, const string &name) {
	auto own = ConnectionState::Of(context)->drafts;
	if (!own) {
		return nullptr;
	}
	type = type == CatalogType::SCALAR_FUNCTION_ENTRY ? CatalogType::MACRO_ENTRY : type == CatalogType::TABLE_FUNCTION_ENTRY ? CatalogType::TABLE_MACRO_ENTRY : type;
	std::lock_guard<std::mutex> guard(own->lock);
	auto found = own->drafts.find({type, StringUtil::Lower(name)});
	return found == own->drafts.end() ? nullptr : &found->second;
}

optional_ptr<CatalogEntry> Drafts::Find(ClientContext &context, CatalogType type, const string &name) {
	auto draft = Drafted(context, type, name);
	return draft ? draft->entry.get() : Published(context, type, name).get();
}

bool Drafts::IsDropped(ClientContext &context, CatalogType type, const string &name) {
	auto draft = Drafted(context, type, name);
	return draft && !draft->entry;
}

optional_ptr<CatalogEntry> Drafts::Lookup(ClientContext &context, const EntryLookupInfo &lookup) {
	auto draft = Drafted(context, lookup.GetCatalogType(), lookup.GetEntryName());
	if (draft && !draft->entry) {
		throw CatalogException::MissingEntry(lookup, "");
	}
	return draft ? draft->entry.get() : nullptr;
}

void Drafts::Publish(ClientContext &context) {
	std::lock_guard<std::mutex> guard(lock);
	for (auto &[key, draft] : drafts) {
		PublishOne(context, key.first, key.second, draft.info ? draft.info->Copy().get() : nullptr);
	}
}

} // namespace lbx

struct lbx_drafts {
	duckdb::shared_ptr<lbx::Drafts> own = duckdb::make_shared_ptr<lbx::Drafts>();
};

lbx_drafts *lbx_drafts_make(void) {
	return new lbx_drafts();
}

void lbx_drafts_destroy(lbx_drafts *drafts) {
	delete drafts;
}

char *lbx_drafts_publish(duckdb_connection connection, lbx_drafts *drafts) {
	return lbx::InTransaction(connection, [&](lbx::ClientContext &context, duckdb::Catalog &) { drafts->own->Publish(context); });
}

void lbx_connection_set_drafts(duckdb_connection connection, lbx_drafts *drafts) {
	lbx::ConnectionState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context)->drafts =
		drafts ? drafts->own : nullptr;
}
