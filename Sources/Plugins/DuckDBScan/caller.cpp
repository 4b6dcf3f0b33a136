// Tells functions and casts written in Swift which connection calls them. DuckDB's C interface hides that from casts.
#include "catalog.hpp"
#include "dependencies.hpp"
#include "scan.hpp"
#include "scanning_session.hpp"

#include "lbx_system.h"

#include "duckdb/catalog/catalog_search_path.hpp"
#include "duckdb/common/operator/cast_operators.hpp"
#include "duckdb/execution/expression_executor_state.hpp"
#include "duckdb/main/client_data.hpp"

namespace lbx {

using namespace duckdb;

struct OwnCast final : BoundCastData {
	struct State final : FunctionLocalState {
		ClientContext *caller = nullptr;
	};

	std::shared_ptr<void> data;
	lbx_cast cast = nullptr;

	unique_ptr<BoundCastData> Copy() const override { return make_uniq<OwnCast>(*this); }

	static unique_ptr<FunctionLocalState> Begin(CastLocalStateParameters &parameters) {
		auto state = make_uniq<State>();
		state->caller = parameters.context.get();
		return std::move(state);
	}

	static bool Run(Vector &input, Vector &output, idx_t count, CastParameters &parameters) {
		auto &own = parameters.cast_data->Cast<OwnCast>();
		auto state = dynamic_cast<State *>(parameters.local_state.get());
		bool is_constant = input.GetVectorType() == VectorType::CONSTANT_VECTOR && count == 1;
		input.Flatten(count);
		std::unique_ptr<char, decltype(&free)> failure(own.cast(own.data.get(), state ? state->caller : nullptr, parameters.error_message != nullptr, count,
		                                                        reinterpret_cast<duckdb_vector>(&input), reinterpret_cast<duckdb_vector>(&output)),
		                                               free);
		if (failure) {
			HandleCastError::AssignError(failure.get(), parameters);
		}
		if (is_constant) {
			output.SetVectorType(VectorType::CONSTANT_VECTOR);
		}
		return !failure;
	}
};

struct Declarations {
	// Never destroyed, since threads may still plan while the process exits.
	static Declarations &Get() {
		static auto &all = *new Declarations;
		return all;
	}

	std::mutex mutex;
	std::unordered_map<string, lbx_state> by_name;
};

lbx_state DeclaredState(const string &function) {
	auto &all = Declarations::Get();
	std::lock_guard lock(all.mutex);
	auto found = all.by_name.find(function);
	return found == all.by_name.end() ? LBX_STATE_UNDECLARED : found->second;
}

} // namespace lbx

void lbx_function_declare(const char *name, lbx_state state) {
	auto &all = Declarations::Get();
	std::lock_guard lock(all.mutex);
	all.by_name[name] |= state;
}

void lbx_caller_note_state(void *caller, lbx_state state) {
	if (caller && state) {
		NoteStateRead(*static_cast<ClientContext *>(caller), state);
	}
}

void lbx_function_keep_caller(duckdb_init_info info) {
	duckdb_client_context context = nullptr;
	duckdb_scalar_function_init_get_client_context(info, &context);
	duckdb_scalar_function_init_set_state(info, &reinterpret_cast<duckdb::CClientContextWrapper *>(context)->context, nullptr);
	duckdb_destroy_client_context(&context);
}

uint64_t lbx_caller_token(void *caller) {
	return ScanContext::Of(*static_cast<ClientContext *>(caller))->token;
}

int32_t lbx_scanning_session(void) {
	return ScanningSession::current;
}

const char *lbx_caller_schema(void *caller, idx_t index) {
	auto &path = ClientData::Get(*static_cast<ClientContext *>(caller)).catalog_search_path->GetSetPaths();
	return index < path.size() ? path[index].schema.c_str() : nullptr;
}

char *lbx_system_own_cast(duckdb_connection connection, duckdb_logical_type source, duckdb_logical_type target, int64_t implicit_cost, void *data,
                          void (*release)(void *data), lbx_cast cast) {
	return InTransaction(connection, [&](ClientContext &context, Catalog &) {
		auto own = make_uniq<OwnCast>();
		own->data.reset(data, release);
		own->cast = cast;
		auto &casts = DBConfig::GetConfig(context).GetCastFunctions();
		casts.RegisterCastFunction(TypeOf(source), TypeOf(target), BoundCastInfo(OwnCast::Run, std::move(own), OwnCast::Begin), implicit_cost);
	});
}
