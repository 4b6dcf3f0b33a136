#include "replay.hpp"
#include "growth.hpp"

#include "connection.hpp"
#include "dependencies.hpp"
#include "lbx_dialect.h"

#include "duckdb/catalog/catalog.hpp"
#include "duckdb/catalog/catalog_entry/scalar_function_catalog_entry.hpp"
#include "duckdb/catalog/catalog_entry/schema_catalog_entry.hpp"
#include "duckdb/execution/expression_executor_state.hpp"
#include "duckdb/main/capi/capi_internal.hpp"

struct lbx_replay {
	duckdb::shared_ptr<lbx::Replay> replay;
};

namespace lbx {

using namespace duckdb;

// Most queries run once, and should not pay for more than a few values.
static constexpr idx_t KEPT_ON_CHANCE_MAX = STANDARD_VECTOR_SIZE;
static constexpr idx_t KEPT_MAX = 1 << 20;

shared_ptr<Replay> Replay::Of(ClientContext &context) {
	return ConnectionState::Of(context)->replay;
}

timestamp_t Replay::Started(timestamp_t now) {
	std::lock_guard<std::mutex> guard(lock);
	started = started.value_or(now);
	return is_over ? now : *started;
}

uint32_t Replay::Seed(uint32_t drawn) {
	std::lock_guard<std::mutex> guard(lock);
	has_drawn = true;
	seed = seed.value_or(drawn);
	return is_over ? drawn : *seed;
}

bool Replay::AllowsThreads() {
	std::lock_guard<std::mutex> guard(lock);
	is_doubtful = true;
	return !is_strict;
}

static string CallKey(const string &name, DataChunk &arguments, idx_t row) {
	auto key = name;
	for (idx_t column = 0; column < arguments.ColumnCount(); column++) {
		key += "," + arguments.GetValue(column, row).ToSQLString();
	}
	return key;
}

void Replay::Draw(const string &name, const scalar_function_t &function, DataChunk &arguments, ExpressionState &state, Vector &result) {
	// 1. What earlier runs have drawn.
	auto count = arguments.size();
	vector<string> keys;
	vector<Value> values;
	SelectionVector fresh;
	idx_t missing = 0;
	{
		std::lock_guard<std::mutex> guard(lock);
		has_drawn = true;
		bool is_kept = !is_over && (is_strict || kept + count <= KEPT_ON_CHANCE_MAX);
		is_doubtful = is_doubtful || !is_kept;
		if (is_kept) {
			fresh.Initialize(count);
			values.resize(count);
		}
		for (idx_t row = 0; is_kept && row < count; row++) {
			keys.push_back(CallKey(name, arguments, row));
			auto tape = tapes.find(keys.back());
			if (tape != tapes.end() && tape->second.next < tape->second.values.size()) {
				values[row] = tape->second.values[tape->second.next++];
			} else {
				fresh.set_index(missing++, row);
			}
		}
	}
	if (keys.empty()) {
		return function(arguments, state, result);
	}
	// 2. The others are drawn, without the lock: the function may be the session's.
	if (missing > 0) {
		DataChunk rest;
		if (arguments.ColumnCount() > 0) {
			rest.InitializeEmpty(arguments.GetTypes());
			rest.Slice(arguments, fresh, missing);
		}
		rest.SetCardinality(missing);
		Vector drawn(result.GetType(), missing);
		function(rest, state, drawn);
		std::lock_guard<std::mutex> guard(lock);
		for (idx_t i = 0; i < missing; i++) {
			auto row = fresh.get_index(i);
			values[row] = drawn.GetValue(i);
			if (kept < KEPT_MAX) {
				auto &tape = tapes[keys[row]];
				tape.values.push_back(values[row]);
				tape.next++;
				kept++;
			}
		}
	}
	result.SetVectorType(VectorType::FLAT_VECTOR);
	for (idx_t row = 0; row < count; row++) {
		result.SetValue(row, values[row]);
	}
}

bool Replay::Rewind() {
	std::lock_guard<std::mutex> guard(lock);
	for (auto &tape : tapes) {
		tape.second.next = 0;
	}
	bool is_trusted = is_strict || !has_drawn || !is_doubtful;
	is_strict = is_strict || has_drawn;
	return is_trusted;
}

void Replay::End() {
	std::lock_guard<std::mutex> guard(lock);
	is_over = true;
	tapes.clear();
}

static void MakeReplayed(ScalarFunction &function) {
	function.SetFunctionCallback([name = function.name, own = function.GetFunctionCallback()](
									 DataChunk &arguments, ExpressionState &state, Vector &result) {
		// The binder evaluates even these where they are arguments of a table function.
		if (state.HasContext() && IsDrawn(name)) {
			NoteStateRead(state.GetContext(), LBX_STATE_CHANCE);
		}
		auto replay = state.HasContext() ? Replay::Of(state.GetContext()) : nullptr;
		return replay ? replay->Draw(name, own, arguments, state, result) : own(arguments, state, result);
	});
}

std::unique_lock<std::recursive_mutex> LockSession(ExpressionState &state) {
	struct SessionLock final : ClientContextState {
		std::recursive_mutex mutex;
	};
	if (!state.HasContext()) {
		return {};
	}
	return std::unique_lock(state.GetContext().registered_state->GetOrCreate<SessionLock>("lbx_session_lock")->mutex);
}

// Whatever number a text gives as the first argument, the function gets that of the session whose statement runs.
static void KeepToSession(ScalarFunction &function) {
	function.SetFunctionCallback(
		[own = function.GetFunctionCallback()](DataChunk &arguments, ExpressionState &state, Vector &result) {
			arguments.data[0].Reference(
				Value::INTEGER(state.HasContext() ? ConnectionState::Of(state.GetContext())->session : 0));
			auto guard = LockSession(state);
			own(arguments, state, result);
		});
}

static void EachOverload(CatalogEntry &entry, const std::function<void(ScalarFunction &)> &body) {
	if (entry.type == CatalogType::SCALAR_FUNCTION_ENTRY) {
		for (auto &function : entry.Cast<ScalarFunctionCatalogEntry>().functions.functions) {
			function.name = entry.name;
			body(function);
		}
	}
}

static const std::set<string> DRAWN = {"random", "uuid", "uuidv4", "uuidv7", "gen_random_uuid", "gen_random_bytes", "sleep_ms", "clock_timestamp"};

bool IsDrawn(const string &function) {
	return DRAWN.count(function) > 0;
}

bool IsOfSession(const ScalarFunction &function) {
	return function.GetStability() == FunctionStability::VOLATILE && StringUtil::StartsWith(function.name, "lbx_") && function.name != "lbx_let" &&
	       !function.arguments.empty() && function.arguments[0] == LogicalType::INTEGER;
}

bool CallsSession(const ScalarFunction &function) {
	return StringUtil::StartsWith(function.name, "lbx_called");
}

void ReplayVolatile(ClientContext &context) {
	for (auto schema : {DEFAULT_SCHEMA, "pg_catalog"}) {
		for (auto &name : DRAWN) {
			auto entry = Catalog::GetEntry(context, SYSTEM_CATALOG, schema, EntryLookupInfo(CatalogType::SCALAR_FUNCTION_ENTRY, name), OnEntryNotFound::RETURN_NULL);
			if (entry && entry->ParentSchema().name == schema) {
				EachOverload(*entry, MakeReplayed);
			}
		}
	}
}

static void Seal(ScalarFunction &function) {
	if (!IsOfSession(function)) {
		return;
	}
	// The session keeps the answers of these itself.
	if (!CallsSession(function)) {
		MakeReplayed(function);
	}
	KeepToSession(function);
}

} // namespace lbx

char *lbx_session_functions_seal(duckdb_connection connection) {
	using namespace lbx;
	auto &context = *reinterpret_cast<Connection *>(connection)->context;
	try {
		// Here, and not with the dialect: loaders have that too, and their readers' buffers have limits of their own.
		CountLargeValues(*context.db);
		context.RunFunctionInTransaction([&] {
			auto &schema = Catalog::GetSystemCatalog(context).GetSchema(context, DEFAULT_SCHEMA);
			schema.Scan(CatalogType::SCALAR_FUNCTION_ENTRY, [](CatalogEntry &entry) { EachOverload(entry, Seal); });
		});
		return nullptr;
	} catch (const std::exception &error) {
		return strdup(ErrorData(error).Message().c_str());
	}
}

lbx_replay *lbx_replay_make(void) {
	return new lbx_replay{duckdb::make_shared_ptr<lbx::Replay>()};
}

bool lbx_replay_rewind(lbx_replay *replay) {
	return replay->replay->Rewind();
}

void lbx_replay_end(lbx_replay *replay) {
	replay->replay->End();
}

void lbx_replay_destroy(lbx_replay *replay) {
	delete replay;
}

void lbx_connection_set_session(duckdb_connection connection, int32_t number, lbx_replay *replay) {
	auto state = lbx::ConnectionState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context);
	state->session = number;
	state->replay = replay ? replay->replay : nullptr;
}

bool lbx_connection_take_calls(duckdb_connection connection) {
	return std::exchange(
		lbx::ConnectionState::Of(*reinterpret_cast<duckdb::Connection *>(connection)->context)->calls_session, false);
}
