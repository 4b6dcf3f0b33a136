#include "catalog.hpp"
#include "layers.hpp"
#include "named.hpp"

#include "duckdb/catalog/catalog_entry/view_catalog_entry.hpp"
#include "duckdb/main/attached_database.hpp"
#include "duckdb/parser/constraints/not_null_constraint.hpp"
#include "duckdb/parser/parsed_data/create_schema_info.hpp"
#include "duckdb/parser/keyword_helper.hpp"
#include "duckdb/parser/parsed_data/create_table_info.hpp"
#include "duckdb/parser/parsed_data/create_view_info.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/statement/select_statement.hpp"
#include "duckdb/storage/database_size.hpp"

namespace lbx {

using namespace duckdb;

static const char *const PUBLIC_SCHEMA = "public";
static const char *const ALIAS_SCHEMA = "main";

// 1. The state and its publication

RelationCatalog::RelationCatalog(AttachedDatabase &db) : Catalog(db) {
	auto first = make_shared_ptr<CatalogState>();
	first->schemas[PUBLIC_SCHEMA] = make_shared_ptr<const SchemaState>();
	state = std::move(first);
	SchemaLocked(PUBLIC_SCHEMA);
	SchemaLocked(ALIAS_SCHEMA);
}

RelationCatalog::~RelationCatalog() = default;

shared_ptr<const CatalogState> RelationCatalog::State() const {
	std::lock_guard<std::mutex> guard(lock);
	return state;
}

RelationSchema &RelationCatalog::SchemaLocked(const string &name) {
	auto &slot = schemas[name];
	if (!slot) {
		CreateSchemaInfo info;
		info.schema = name;
		info.internal = name == ALIAS_SCHEMA;
		slot = make_uniq<RelationSchema>(*this, info, name == ALIAS_SCHEMA ? PUBLIC_SCHEMA : name);
	}
	return *slot;
}

static shared_ptr<CatalogState> CopyOf(const CatalogState &state) {
	auto next = make_shared_ptr<CatalogState>(state);
	next->version++;
	return next;
}

void RelationCatalog::AddSchema(const string &name) {
	shared_ptr<const CatalogState> retired;
	std::lock_guard<std::mutex> guard(lock);
	if (state->schemas.count(name) || name == ALIAS_SCHEMA) {
		return;
	}
	SchemaLocked(name);
	auto next = CopyOf(*state);
	next->schemas[name] = make_shared_ptr<const SchemaState>();
	retired = std::move(state);
	state = std::move(next);
}

static const string &NameOf(const string &column, const OtherNames &names) {
	auto other = names.find(column);
	return other == names.end() ? column : other->second;
}

bool RelationEntry::IsNamedBy(const OtherNames &names) const {
	for (idx_t i = 0, count = relation.columns->ShownCount(); i < count; i++) {
		if (columns.GetColumn(LogicalIndex(i)).Name() != NameOf(relation.columns->names[i], names)) {
			return false;
		}
	}
	return true;
}

static shared_ptr<RelationEntry> MakeEntry(RelationCatalog &catalog, RelationSchema &schema, const string &name, const Relation &relation, const OtherNames &names) {
	CreateTableInfo info;
	info.schema = schema.name;
	info.table = name;
	for (idx_t i = 0, count = relation.columns->ShownCount(); i < count; i++) {
		info.columns.AddColumn(ColumnDefinition(NameOf(relation.columns->names[i], names), relation.columns->types[i]));
		if (relation.columns->not_null[i]) {
			info.constraints.push_back(make_uniq<NotNullConstraint>(LogicalIndex(i)));
		}
	}
	return make_shared_ptr<RelationEntry>(catalog, schema, info, relation);
}

shared_ptr<RelationEntry> RelationCatalog::Unpublished(const string &name, const shared_ptr<Snapshot> &snapshot) {
	std::lock_guard<std::mutex> guard(lock);
	return MakeEntry(*this, SchemaLocked(PUBLIC_SCHEMA), name, Relation{snapshot, nullptr, nullptr, snapshot}, *state->names);
}

RelationEntry &RelationTransaction::Unlisted(RelationCatalog &catalog, const shared_ptr<Snapshot> &rows,
                                             bool is_restricted) {
	auto name = "stored rows " + std::to_string(rows->serial) + (is_restricted ? " under a policy" : "");
	auto &entry = unlisted[name];
	if (!entry) {
		entry = catalog.Unpublished(name, rows);
		entry->is_restricted = is_restricted;
	}
	return *entry;
}

// The columns are found out when the view is first used.
static shared_ptr<CatalogEntry> MakeView(RelationCatalog &catalog, RelationSchema &schema, const lbx_change &change) {
	Parser parser;
	parser.ParseQuery(change.view);
	if (parser.statements.size() != 1 || parser.statements[0]->type != StatementType::SELECT_STATEMENT) {
		throw BinderException("a view is made of one query");
	}
	CreateViewInfo info;
	info.schema = schema.name;
	info.view_name = change.name;
	info.query = unique_ptr_cast<SQLStatement, SelectStatement>(std::move(parser.statements[0]));
	MarkBehindView(*info.query->node);
	info.sql = "CREATE VIEW " + KeywordHelper::WriteOptionallyQuoted(change.name) + " AS " + change.view;
	return Layers::Get().make_view(catalog, schema, info);
}

static Relation RelationOf(const lbx_change &change) {
	Relation relation;
	if (change.scan) {
		relation.live = make_shared_ptr<LiveRows>(change.facts, change.scan, change.context, change.release_context);
		relation.live->derived.assign(change.indexes.derived, change.indexes.derived + change.indexes.derived_count);
		relation.live->has_unique = change.indexes.has_unique;
		relation.live->has_key = change.indexes.has_key;
		relation.live->find = change.indexes.find;
		relation.columns = change.columns_of->snapshot;
	} else if (change.materialize) {
		relation.rows = make_shared_ptr<VirtualRows>(change.materialize, change.context, change.release_context);
		relation.columns = change.columns_of->snapshot;
	} else if (change.snapshot) {
		relation.snapshot = change.snapshot->snapshot;
		relation.columns = relation.snapshot;
	}
	return relation;
}

void RelationCatalog::PutLocked(const string &schema_name, const string &name, const Relation &relation, SchemaState &schema, const OtherNames &names) {
	schema.entries[name] = MakeEntry(*this, SchemaLocked(schema_name), name, relation, names);
	if (StringUtil::CIEquals(schema_name, PUBLIC_SCHEMA)) {
		schema.aliases[name] = MakeEntry(*this, SchemaLocked(ALIAS_SCHEMA), name, relation, names);
	}
}

// An overlay keeps names that were dropped, without an entry, so that they hide the state's.
void RelationCatalog::PutLocked(const lbx_change &change, const Relation &relation, SchemaState &schema, const OtherNames &names, bool keeps_dropped) {
	if (change.view) {
		schema.entries[change.name] = MakeView(*this, SchemaLocked(change.schema), change);
		if (StringUtil::CIEquals(change.schema, PUBLIC_SCHEMA)) {
			schema.aliases[change.name] = MakeView(*this, SchemaLocked(ALIAS_SCHEMA), change);
		}
	} else if (relation.columns) {
		PutLocked(change.schema, change.name, relation, schema, names);
	} else if (keeps_dropped) {
		schema.entries[change.name] = nullptr;
		schema.aliases[change.name] = nullptr;
	} else {
		schema.entries.erase(change.name);
		schema.aliases.erase(change.name);
	}
}

std::atomic<uint64_t> RelationCatalog::changes {1};

uint64_t RelationCatalog::Publish(const lbx_change *changes, size_t count, uint64_t overlay, uint64_t ended, shared_ptr<const OtherNames> names) {
	// First, so that every context is taken over whatever happens after.
	vector<Relation> relations;
	for (size_t i = 0; i < count; i++) {
		relations.push_back(RelationOf(changes[i]));
	}
	// Retired states are let go of after the lock: their snapshots' callbacks may take any time.
	shared_ptr<const CatalogState> retired;
	std::lock_guard<std::mutex> guard(lock);
	auto next = CopyOf(*state);
	auto own = make_shared_ptr<Overlay>();
	own->names = next->names;
	auto before = next->overlays.find(overlay);
	if (overlay != 0 && before != next->overlays.end()) {
		own->schemas = before->second->schemas;
		own->names = before->second->names;
	}
	auto &schemas = overlay == 0 ? next->schemas : own->schemas;
	case_insensitive_map_t<shared_ptr<SchemaState>> changed;
	auto change = [&](const string &name) -> SchemaState & {
		auto &schema = changed[name];
		if (!schema) {
			auto old = schemas.find(name);
			schema = old == schemas.end() ? make_shared_ptr<SchemaState>() : make_shared_ptr<SchemaState>(*old->second);
		}
		return *schema;
	};
	auto &known = overlay == 0 ? next->names : own->names;
	if (names) {
		known = std::move(names);
		// Before the changes: what they bring has its own names.
		for (auto &schema : next->schemas) {
			for (auto &entry : schema.second->entries) {
				if (entry.second->type == CatalogType::TABLE_ENTRY && !entry.second->Cast<RelationEntry>().IsNamedBy(*known)) {
					PutLocked(schema.first, entry.first, entry.second->Cast<RelationEntry>().relation, change(schema.first), *known);
				}
			}
		}
	}
	for (size_t i = 0; i < count; i++) {
		PutLocked(changes[i], relations[i], change(changes[i].schema), *known, overlay != 0);
	}
	for (auto &schema : changed) {
		schemas[schema.first] = std::move(schema.second);
	}
	if (overlay != 0) {
		own->version = next->version;
		next->overlays[overlay] = std::move(own);
	}
	next->overlays.erase(ended);
	auto version = next->version;
	retired = std::move(state);
	state = std::move(next);
	changes++;
	return version;
}

// 2. What DuckDB asks of a catalog

optional_idx RelationCatalog::GetCatalogVersion(ClientContext &context) {
	auto &transaction = RelationTransaction::Get(context, *this);
	auto overlay = transaction.CurrentOverlay(context);
	auto relations = CombineHash(Hash<uint64_t>(transaction.state->version), Hash<uint64_t>(overlay ? overlay->version : 0));
	// One bit less: the largest number means that there is no version.
	return optional_idx(CombineHash(relations, Hash<uint64_t>(facts_version)) >> 1);
}

DatabaseSize RelationCatalog::GetDatabaseSize(ClientContext &context) {
	return DatabaseSize();
}

optional_ptr<SchemaCatalogEntry> RelationCatalog::LookupSchema(CatalogTransaction transaction,
                                                               const EntryLookupInfo &lookup,
                                                               OnEntryNotFound if_not_found) {
	auto &name = lookup.GetEntryName();
	{
		std::lock_guard<std::mutex> guard(lock);
		auto found = schemas.find(name);
		if (found != schemas.end()) {
			return found->second.get();
		}
	}
	if (if_not_found == OnEntryNotFound::RETURN_NULL) {
		return nullptr;
	}
	throw CatalogException(lookup.GetErrorContext(), "Schema with name \"%s\" does not exist!", name);
}

void RelationCatalog::ScanSchemas(ClientContext &context, std::function<void(SchemaCatalogEntry &)> callback) {
	vector<reference<SchemaCatalogEntry>> found;
	{
		std::lock_guard<std::mutex> guard(lock);
		for (auto &schema : schemas) {
			if (!StringUtil::CIEquals(schema.first, ALIAS_SCHEMA)) {
				found.push_back(*schema.second);
			}
		}
	}
	for (auto &schema : found) {
		callback(schema.get());
	}
}

// 3. Transactions

const Overlay *RelationTransaction::CurrentOverlay(ClientContext &context) {
	auto token = ScanContext::Of(context)->token.load();
	if (token == 0) {
		return nullptr;
	}
	auto now = manager.GetDB().GetCatalog().Cast<RelationCatalog>().State();
	auto found = now->overlays.find(token);
	if (found == now->overlays.end()) {
		return nullptr;
	}
	if (overlays.empty() || overlays.back() != found->second) {
		overlays.push_back(found->second);
	}
	return found->second.get();
}

Transaction &RelationTransactionManager::StartTransaction(ClientContext &context) {
	auto transaction = make_uniq<RelationTransaction>(*this, context, ScanContext::Of(context)->Held(&catalog, catalog.State()));
	auto &result = *transaction;
	std::lock_guard<std::mutex> guard(lock);
	transactions[result] = std::move(transaction);
	return result;
}

ErrorData RelationTransactionManager::CommitTransaction(ClientContext &context, Transaction &transaction) {
	RollbackTransaction(transaction); // nothing was written: both only let go of the state
	return ErrorData();
}

void RelationTransactionManager::RollbackTransaction(Transaction &transaction) {
	unique_ptr<RelationTransaction> ended;
	std::lock_guard<std::mutex> guard(lock);
	auto found = transactions.find(transaction);
	if (found != transactions.end()) {
		ended = std::move(found->second);
		transactions.erase(found);
	}
}

} // namespace lbx
