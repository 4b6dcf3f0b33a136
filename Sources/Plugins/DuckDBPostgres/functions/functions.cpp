#include "functions.hpp"
#include "../dialect.hpp"
#include "dictionary_cache.hpp"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/aggregate_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/parser/parsed_data/create_aggregate_function_info.hpp"
#include "duckdb/parser/parsed_data/create_macro_info.hpp"
#include "duckdb/parser/parsed_data/create_scalar_function_info.hpp"
#include "duckdb/parser/parser.hpp"
#include "duckdb/parser/statement/create_statement.hpp"

namespace lbx {

using namespace duckdb;

void Fail(const char *code, const char *state, const string &message) {
	throw InvalidInputException("%s", string(code) + "/" + state + ": " + message);
}

void FailDivision() {
	Fail(failures::DIVISION_BY_ZERO, "22012", "division by zero\nNULLIF(divisor, 0) gives NULL instead.");
}

void FailRange(const string &type) {
	Fail(failures::OUT_OF_RANGE, "22003", type + " out of range\nCast to a wider type first.");
}

// Names of functions that stand before DuckDB's. Every instance has the same.
static std::mutex names_lock;
static shared_ptr<const case_insensitive_set_t> names;

bool IsPostgresFunction(const string &name) {
	static thread_local shared_ptr<const case_insensitive_set_t> known;
	if (!known) {
		std::lock_guard<std::mutex> guard(names_lock);
		known = names;
	}
	return known && known->count(name);
}

// Most of them refuse some value: the engine must not compute them for rows that an earlier condition has taken out.
void Functions::Add(ScalarFunction function) {
	// These stand where a query had a column, or a function of the engine's that takes every value.
	static const std::set<string> total = {"upper", "lbx_padded", "lbx_collated_case"};
	if (!total.count(function.name)) {
		function.SetFallible();
	}
	CacheByDictionary(function);
	// The optimizer copies a part of a plan by binding its calls anew, to arguments that were cast already: a number would be written into JSON as
	// a text. It leaves alone what refuses this.
	if (function.HasBindCallback() && !function.HasSerializationCallbacks()) {
		function.SetSerializeCallback(
			[](Serializer &, const optional_ptr<FunctionData>, const ScalarFunction &) { throw NotImplementedException("the call is bound once"); });
		function.SetDeserializeCallback([](Deserializer &, ScalarFunction &) -> unique_ptr<FunctionData> { throw NotImplementedException("the call is bound once"); });
	}
	auto name = function.name;
	scalars.emplace(name, ScalarFunctionSet(name)).first->second.AddFunction(std::move(function));
}

void Functions::Add(AggregateFunction function) {
	auto name = function.name;
	aggregates.emplace(name, AggregateFunctionSet(name)).first->second.AddFunction(std::move(function));
}

void Functions::Replace(ScalarFunction function) {
	keeps[function.name] = true;
	Add(std::move(function));
}

void Functions::Replace(AggregateFunction function) {
	keeps[function.name] = true;
	Add(std::move(function));
}

void Functions::Overload(ScalarFunction function) {
	function.SetFallible();
	auto name = function.name;
	scalar_overloads.emplace(name, ScalarFunctionSet(name)).first->second.AddFunction(std::move(function));
}

void Functions::Overload(AggregateFunction function) {
	auto name = function.name;
	aggregate_overloads.emplace(name, AggregateFunctionSet(name)).first->second.AddFunction(std::move(function));
}

void Functions::ReplaceInMain(ScalarFunction function) {
	engine.push_back(std::move(function));
}

void Functions::Macro(string definition) {
	macros.push_back(std::move(definition));
}

template <class SET, class ENTRY>
static void KeepOthers(ClientContext &context, SET &set, CatalogType type, const string &name) {
	auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, DEFAULT_SCHEMA, EntryLookupInfo(type, name),
	                               OnEntryNotFound::RETURN_NULL);
	if (!entry || entry->type != type) {
		return;
	}
	auto own = set.functions;
	for (auto &function : entry->template Cast<ENTRY>().functions.functions) {
		bool is_replaced = false;
		for (auto &other : own) {
			is_replaced = is_replaced || other.arguments == function.arguments;
		}
		if (!is_replaced) {
			set.AddFunction(function);
		}
	}
}

static void Internal(CreateInfo &info) {
	info.catalog = SYSTEM_CATALOG;
	info.schema = "pg_catalog";
	info.temporary = true;
	info.internal = true;
	info.on_conflict = OnCreateConflict::REPLACE_ON_CONFLICT;
}

template <class SET>
static void AddTo(std::map<string, SET> &sets, const std::map<string, bool> &keeps, const std::map<string, SET> &overloads) {
	for (auto &entry : overloads) {
		auto own = sets.find(entry.first);
		if (own != sets.end() && !keeps.count(entry.first)) {
			for (auto &function : entry.second.functions) {
				own->second.AddFunction(function);
			}
		}
	}
}

// Puts functions beside those that the engine has of their names. What pg_catalog keeps of the engine's has them, too.
template <class SET, class ENTRY, class INFO>
static void AddBeside(ClientContext &context, Catalog &catalog, std::map<string, SET> &sets, CatalogType type) {
	for (auto &entry : sets) {
		KeepOthers<SET, ENTRY>(context, entry.second, type, entry.first);
		INFO info(entry.second);
		Internal(info);
		info.schema = DEFAULT_SCHEMA;
		catalog.CreateFunction(context, info);
	}
}

void Functions::Install(ClientContext &context, Catalog &catalog) {
	// Names that have nothing of the engine's in pg_catalog have these nevertheless.
	AddTo(scalars, keeps, scalar_overloads);
	AddTo(aggregates, keeps, aggregate_overloads);
	AddBeside<ScalarFunctionSet, ScalarFunctionCatalogEntry, CreateScalarFunctionInfo>(context, catalog, scalar_overloads, CatalogType::SCALAR_FUNCTION_ENTRY);
	AddBeside<AggregateFunctionSet, AggregateFunctionCatalogEntry, CreateAggregateFunctionInfo>(context, catalog, aggregate_overloads,
	                                                                                            CatalogType::AGGREGATE_FUNCTION_ENTRY);
	auto all = make_shared_ptr<case_insensitive_set_t>();
	for (auto &entry : scalars) {
		if (keeps.count(entry.first)) {
			KeepOthers<ScalarFunctionSet, ScalarFunctionCatalogEntry>(context, entry.second,
			                                                          CatalogType::SCALAR_FUNCTION_ENTRY, entry.first);
		}
		all->insert(entry.first);
		CreateScalarFunctionInfo info(entry.second);
		Internal(info);
		catalog.CreateFunction(context, info);
	}
	for (auto &entry : aggregates) {
		if (keeps.count(entry.first)) {
			KeepOthers<AggregateFunctionSet, AggregateFunctionCatalogEntry>(
			    context, entry.second, CatalogType::AGGREGATE_FUNCTION_ENTRY, entry.first);
		}
		all->insert(entry.first);
		CreateAggregateFunctionInfo info(entry.second);
		Internal(info);
		catalog.CreateFunction(context, info);
	}
	for (auto &function : engine) {
		CreateScalarFunctionInfo info(function);
		Internal(info);
		info.schema = DEFAULT_SCHEMA;
		catalog.CreateFunction(context, info);
	}
	for (auto &definition : macros) {
		Parser parser(context.GetParserOptions());
		parser.ParseQuery("CREATE MACRO " + definition);
		auto &info = parser.statements[0]->Cast<CreateStatement>().info->Cast<CreateMacroInfo>();
		Internal(info);
		MarkMacroPlaces(info);
		all->insert(info.name);
		catalog.CreateFunction(context, info);
	}
	std::lock_guard<std::mutex> guard(names_lock);
	names = std::move(all);
}

} // namespace lbx
