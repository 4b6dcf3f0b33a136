// DuckDB's functions that tell of the instance (duckdb_settings() and its kind), without the paths of the machine: whoever sends statements may read them,
// and where the server keeps its files is nobody's business.
#include "engine.hpp" // before any of DuckDB's headers

#include "lbx_system.h"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/table_function_catalog_entry.hpp"
#include "duckdb/main/connection.hpp"

#include <atomic>
#include <cstring>

namespace lbx {

using namespace duckdb;

static constexpr const char *TELLING[] = {"duckdb_settings",        "duckdb_databases", "duckdb_extensions",
                                          "duckdb_temporary_files", "duckdb_logs",      "duckdb_log_contexts",
                                          "duckdb_secrets",         "duckdb_external_file_cache"};
static constexpr idx_t TELLING_COUNT = sizeof(TELLING) / sizeof(TELLING[0]);

// The same in every instance of the process. A new instance writes them while others read.
static std::atomic<table_function_t> originals[TELLING_COUNT];
static std::atomic<table_function_init_global_t> beginnings[TELLING_COUNT];

// An absolute path, alone or in a list.
static bool HasPath(const string &text) {
	for (idx_t i = 0; i < text.size(); i++) {
		if (text[i] == '/' && (i == 0 || strchr("[ ,'\"=", text[i - 1]))) {
			return true;
		}
	}
	return false;
}

template <idx_t INDEX>
static void WithoutPaths(ClientContext &context, TableFunctionInput &input, DataChunk &output) {
	originals[INDEX].load()(context, input, output);
	for (idx_t column = 0; column < output.ColumnCount(); column++) {
		if (output.data[column].GetType().id() != LogicalTypeId::VARCHAR) {
			continue;
		}
		for (idx_t row = 0; row < output.size(); row++) {
			auto value = output.GetValue(column, row);
			if (!value.IsNull() && HasPath(StringValue::Get(value))) {
				output.SetValue(column, row, Value(""));
			}
		}
	}
}

// Those that look at folders are refused by their paths.
template <idx_t INDEX>
static unique_ptr<GlobalTableFunctionState> Begin(ClientContext &context, TableFunctionInitInput &input) {
	try {
		return beginnings[INDEX].load()(context, input);
	} catch (const PermissionException &) {
		throw PermissionException("%s() reads folders of the server", TELLING[INDEX]);
	}
}

template <idx_t INDEX>
static void Cover(ClientContext &context, Catalog &catalog) {
	auto entry = catalog.GetEntry<TableFunctionCatalogEntry>(context, DEFAULT_SCHEMA, TELLING[INDEX], OnEntryNotFound::RETURN_NULL);
	if (!entry) {
		return;
	}
	for (auto &function : entry->functions.functions) {
		if (function.function != WithoutPaths<INDEX>) {
			originals[INDEX] = function.function;
			function.function = WithoutPaths<INDEX>;
			if (function.init_global) {
				beginnings[INDEX] = function.init_global;
				function.init_global = Begin<INDEX>;
			}
		}
	}
}

template <idx_t... INDEX>
static void CoverAll(ClientContext &context, Catalog &catalog, std::integer_sequence<idx_t, INDEX...>) {
	(Cover<INDEX>(context, catalog), ...);
}

} // namespace lbx

using namespace lbx;

char *lbx_system_hide_paths(duckdb_connection connection) {
	return InTransaction(connection, [&](ClientContext &context, Catalog &catalog) {
		CoverAll(context, catalog, std::make_integer_sequence<idx_t, TELLING_COUNT>());
	});
}
