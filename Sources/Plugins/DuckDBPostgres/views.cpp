#include "views.hpp"
#include "Plugins/DuckDBScan/layers.hpp"
#include "passes/row_policies.hpp"
#include "rewrites/shapes.hpp"

#include "duckdb/parser/parsed_data/create_view_info.hpp"

namespace lbx {

using namespace duckdb;

static const bool is_dialect_linked = [] {
	Layers::Get().make_view = [](RelationCatalog &catalog, RelationSchema &schema, CreateViewInfo &info) {
		return shared_ptr<CatalogEntry>(make_shared_ptr<ViewEntry>(catalog, schema, info));
	};
	Layers::Get().has_row_policy = HasRowPolicy;
	return true;
}();

ViewEntry::ViewEntry(RelationCatalog &catalog, RelationSchema &schema, CreateViewInfo &info)
	: StoredView(catalog, schema, info) {}

// The views whose dialect this thread is finding out, each for the one before it.
static thread_local vector<const ViewEntry *> settling;
// The binder asks for a view's query right after it has looked the view up, and does not say for whom.
static thread_local const ViewEntry *cautious_view = nullptr;
static thread_local CautiousReading view_reading;

void ViewEntry::Settle(ClientContext &context) {
	ConnectionState::Of(context)->viewed = &catalog;
	// Views that read each other are refused where they are defined. One that is there nevertheless ends here, and the
	// binder refuses it.
	if (std::find(settling.begin(), settling.end(), this) != settling.end()) {
		return;
	}
	settling.push_back(this);
	struct Leaving {
		~Leaving() { settling.pop_back(); }
	} leaving;
	// An instance without the functions of the other dialect reads everything as DuckDB does.
	auto known = Catalog::GetEntry(context, SYSTEM_CATALOG, "pg_catalog",
	                               EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, "lbx_numeric"),
	                               OnEntryNotFound::RETURN_NULL);
	auto traits = TraitsOf(context, *query->node);
	reads_duckdb_dialect = traits.duckdb_dialect;
	reads_other_precision = traits.other_precision;
	// SQLDialect.viewMark
	auto is_marked = [&](const string &dialect) { return StringUtil::EndsWith(sql, "/* dialect " + dialect + " */"); };
	is_postgres = known && (is_marked("postgres") || (!traits.duckdb_dialect && !is_marked("duckdb")));
	std::lock_guard<std::mutex> guard(translating);
	for (bool as_postgres : {false, true}) {
		if (!is_translated) {
			translated[as_postgres] = unique_ptr_cast<SQLStatement, SelectStatement>(query->Copy());
			Translate(*translated[as_postgres]->node, as_postgres, &context);
		}
	}
	// The system's own views have no decimals.
	bool is_users = schema.name != "pg_catalog" && schema.name != "information_schema";
	if (!is_translated && is_postgres && is_users && LosesDigits(context, *translated[true])) {
		WidenDecimals(*translated[true]->node);
	}
	is_translated = true;
	if (known) {
		AddLeniencies(context);
	}
	cautious_view = nullptr;
	if (is_postgres && is_users) {
		FollowReading(context);
	}
}

void ViewEntry::FollowReading(ClientContext &context) {
	auto state = DialectState::Of(context);
	auto reading = state->Reading();
	if (!reading.widens && !reading.guards_branches) {
		return;
	}
	if (auto &own = cautious[reading.widens][reading.guards_branches]; !own) {
		auto made = unique_ptr_cast<SQLStatement, SelectStatement>(GetQuery().Copy());
		has_branch_subqueries |= reading.guards_branches && GuardSubqueries(context, *made->node);
		if (reading.widens) {
			WidenDecimals(*made->node);
		}
		own = std::move(made);
	}
	state->has_guarded |= reading.guards_branches && has_branch_subqueries;
	cautious_view = this;
	view_reading = reading;
}

// Apart from the translation: a view may first be looked up while its datasets load, and their columns are unknown.
void ViewEntry::AddLeniencies(ClientContext &context) {
	bool as_postgres = is_postgres;
	if (is_lenient[as_postgres] || (as_postgres && !reads_other_precision)) {
		return;
	}
	auto made = unique_ptr_cast<SQLStatement, SelectStatement>(translated[as_postgres]->Copy());
	if (reads_other_precision) {
		AlignTimestamps(*made->node);
	}
	if (!as_postgres) {
		NameColumnsIfWanted(context, *made->node);
	}
	lenient[as_postgres] = std::move(made);
	is_lenient[as_postgres] = true;
}

DatasetTraits ViewEntry::Traits() const {
	return {reads_duckdb_dialect, reads_other_precision};
}

const SelectStatement &ViewEntry::GetQuery() {
	if (auto &own = cautious[view_reading.widens][view_reading.guards_branches]; cautious_view == this && own) {
		return *own;
	}
	bool as_postgres = is_postgres;
	return is_lenient[as_postgres] ? *lenient[as_postgres] : is_translated ? *translated[as_postgres] : *query;
}

shared_ptr<ViewEntry> ViewEntry::WithQuery(unique_ptr<SelectStatement> other) {
	CreateViewInfo info;
	info.schema = schema.name;
	info.view_name = name;
	info.query = std::move(other);
	info.sql = sql;
	auto made = make_shared_ptr<ViewEntry>(catalog.Cast<RelationCatalog>(), schema.Cast<RelationSchema>(), info);
	made->reads_duckdb_dialect = reads_duckdb_dialect.load();
	made->reads_other_precision = reads_other_precision.load();
	return made;
}

} // namespace lbx
