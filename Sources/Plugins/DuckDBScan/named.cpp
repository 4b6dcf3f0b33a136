#include "named.hpp"

#include "lbx_system.h"
#include "drafts.hpp"

#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/table_function_catalog_entry.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/main/connection.hpp"
#include "duckdb/parser/expression/subquery_expression.hpp"
#include "duckdb/parser/parsed_expression_iterator.hpp"
#include "duckdb/planner/binder.hpp"

#include <set>

namespace lbx {

using namespace duckdb;

// No relation's name can stand at the first byte of a query.
static constexpr idx_t NOT_NAMED = 0;
// Nor this far behind it. A scope other than 0 is added to this place.
static constexpr idx_t SCOPED = idx_t(1) << 40;

struct NamedState final : ClientContextState {
	// One for each who asks, the innermost last: schemas and names. A function has no schema.
	std::vector<std::set<std::pair<string, string>>> lists;
	// Beside each: schema, dataset, column, and whether it is behind a view.
	std::vector<std::set<std::tuple<string, string, string, bool>>> scans;

	static shared_ptr<NamedState> Of(ClientContext &context) { return context.registered_state->GetOrCreate<NamedState>("lbx_named"); }

	static void Note(ClientContext &context, const string &schema, const string &name) {
		for (auto &names : Of(context)->lists) {
			names.emplace(schema, name);
		}
	}
};

EntryLookupInfo UnnamedLookup(const string &relation) {
	return EntryLookupInfo(CatalogType::TABLE_ENTRY, relation, QueryErrorContext(optional_idx(NOT_NAMED)));
}

static void MarkBehindView(ParsedExpression &expression, idx_t scope) {
	if (expression.GetExpressionClass() == ExpressionClass::SUBQUERY) {
		MarkBehindView(*expression.Cast<SubqueryExpression>().subquery->node, scope);
	}
	ParsedExpressionIterator::EnumerateChildren(expression,
	                                            [&](ParsedExpression &child) { MarkBehindView(child, scope); });
}

void MarkBehindView(QueryNode &query, idx_t scope) {
	auto mark = [&](TableRef &ref) {
		if (ref.type == TableReferenceType::BASE_TABLE) {
			ref.query_location = scope ? SCOPED + scope : NOT_NAMED;
		}
	};
	ParsedExpressionIterator::EnumerateQueryNodeChildren(
		query, [&](unique_ptr<ParsedExpression> &child) { MarkBehindView(*child, scope); }, mark);
}

// The binder asks for a relation's scan right after it has looked the relation up.
static thread_local bool was_named = true;
static thread_local idx_t last_scope = 0;

struct BehindView final : TableFunctionInfo {
	explicit BehindView(idx_t scope) : scope(scope) {}
	const idx_t scope;
};

void MarkScan(TableFunction &scan) {
	if (!std::exchange(was_named, true)) {
		scan.function_info = make_shared_ptr<BehindView>(last_scope);
	}
}

bool IsBehindView(const TableFunction &scan) {
	return scan.function_info != nullptr;
}

idx_t ScopeOf(const TableFunction &scan) {
	return IsBehindView(scan) ? static_cast<const BehindView &>(*scan.function_info).scope : 0;
}

idx_t ScopeOf(const EntryLookupInfo &lookup) {
	auto place = lookup.GetErrorContext().query_location;
	return place.IsValid() && place.GetIndex() > SCOPED ? place.GetIndex() - SCOPED : 0;
}

void NoteScan(ClientContext &context, const TableFunction &scan, const string &schema, const string &relation,
              const string &column) {
	for (auto &scans : NamedState::Of(context)->scans) {
		scans.emplace(schema, relation, column, IsBehindView(scan));
	}
}

void NoteLookup(ClientContext &context, const EntryLookupInfo &lookup, const string &schema, const string &relation) {
	auto place = lookup.GetErrorContext().query_location;
	last_scope = ScopeOf(lookup);
	was_named = !place.IsValid() || (place.GetIndex() != NOT_NAMED && last_scope == 0);
	if (was_named) {
		NamedState::Note(context, schema, relation);
	}
}

// The engine's own binders of the functions that are watched, by name. The same in every instance.
static std::mutex watched_lock;
static std::map<string, table_function_bind_replace_t> replacers;
static std::map<string, bind_scalar_function_t> scalar_binders;

template <class BINDERS>
static auto Watched(ClientContext &context, const string &name, const BINDERS &binders) {
	NamedState::Note(context, "", name);
	std::lock_guard<std::mutex> guard(watched_lock);
	return binders.at(name);
}

// Without a replacement the engine goes on to the function's plain binder.
static unique_ptr<TableRef> ReplaceWatched(ClientContext &context, TableFunctionBindInput &input) {
	auto replace = Watched(context, input.table_function.name, replacers);
	// pragma_table_info() keeps a reference to a catalog entry, which lives only as long as the transaction.
	if (!replace && input.binder) {
		input.binder->SetAlwaysRequireRebind();
	}
	return replace ? replace(context, input) : nullptr;
}

static unique_ptr<FunctionData> BindWatched(ClientContext &context, ScalarFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto bind = Watched(context, function.name, scalar_binders);
	return bind ? bind(context, function, arguments) : nullptr;
}

static void Watch(ClientContext &context, Catalog &catalog, const string &name) {
	auto find = [&](CatalogType type) { return catalog.GetEntry(context, DEFAULT_SCHEMA, EntryLookupInfo(type, name), OnEntryNotFound::RETURN_NULL); };
	auto of_rows = find(CatalogType::TABLE_FUNCTION_ENTRY);
	auto of_values = of_rows ? nullptr : find(CatalogType::SCALAR_FUNCTION_ENTRY);
	std::lock_guard<std::mutex> guard(watched_lock);
	if (of_rows) {
		for (auto &function : of_rows->Cast<TableFunctionCatalogEntry>().functions.functions) {
			replacers.emplace(name, function.bind_replace);
			function.name = name;
			function.bind_replace = ReplaceWatched;
		}
	} else if (of_values) {
		for (auto &function : of_values->Cast<ScalarFunctionCatalogEntry>().functions.functions) {
			scalar_binders.emplace(name, function.GetBindCallback());
			function.name = name;
			function.SetBindCallback(BindWatched);
		}
	}
}

} // namespace lbx

char *lbx_system_watch(duckdb_connection connection, const char *function) {
	return lbx::InTransaction(connection, [&](lbx::ClientContext &context, duckdb::Catalog &catalog) { lbx::Watch(context, catalog, function); });
}

void lbx_connection_note_names(duckdb_connection connection) {
	auto state = lbx::NamedState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	state->lists.emplace_back();
	state->scans.emplace_back();
}

void lbx_connection_list_scans(duckdb_connection connection, void *receiver, lbx_receive_scan receive) {
	auto state = lbx::NamedState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	for (auto &[schema, name, column, is_behind_view] : state->scans.back()) {
		receive(receiver, schema.c_str(), name.c_str(), column.c_str(), is_behind_view);
	}
}

void lbx_connection_take_names(duckdb_connection connection, void *receiver, void (*receive)(void *receiver, const char *schema, const char *name)) {
	auto state = lbx::NamedState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	for (auto &entry : state->lists.back()) {
		receive(receiver, entry.first.c_str(), entry.second.c_str());
	}
	state->lists.pop_back();
	state->scans.pop_back();
}
