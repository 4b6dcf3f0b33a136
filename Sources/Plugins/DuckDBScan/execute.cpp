// DuckDB's execution of a prepared statement, but the caller decides how its thread waits. The public interface for
// pending results releases the connection's lock between tasks, where another thread's statement would cancel this one.
#include "scan.hpp"

#include "duckdb/main/capi/capi_internal.hpp"
#include "duckdb/main/prepared_statement.hpp"
#include "duckdb/main/prepared_statement_data.hpp"

#include <chrono>

namespace lbx {

using namespace duckdb;

struct LockConnection {
	using Type = unique_ptr<ClientContextLock> (ClientContext::*)();
	friend Type MemberOf(LockConnection);
};
template struct Reveal<LockConnection, &ClientContext::LockContext>;

struct BeginPending {
	using Type = unique_ptr<PendingQueryResult> (ClientContext::*)(ClientContextLock &, const string &,
	                                                               shared_ptr<PreparedStatementData> &,
	                                                               const PendingQueryParameters &);
	friend Type MemberOf(BeginPending);
};
template struct Reveal<BeginPending, &ClientContext::PendingQueryPreparedInternal>;

struct RunPendingTask {
	using Type = PendingExecutionResult (PendingQueryResult::*)(ClientContextLock &);
	friend Type MemberOf(RunPendingTask);
};
template struct Reveal<RunPendingTask, &PendingQueryResult::ExecuteTaskInternal>;

struct AwaitBlockedTask {
	using Type = void (ClientContext::*)(ClientContextLock &, BaseQueryResult &);
	friend Type MemberOf(AwaitBlockedTask);
};
template struct Reveal<AwaitBlockedTask, &ClientContext::WaitForTask>;

struct FinishPending {
	using Type = unique_ptr<QueryResult> (PendingQueryResult::*)(ClientContextLock &);
	friend Type MemberOf(FinishPending);
};
template struct Reveal<FinishPending, &PendingQueryResult::ExecuteInternal>;

static void RunPendingTasks(ClientContext &context, ClientContextLock &lock, PendingQueryResult &pending,
                            lbx_idle idle) {
	using Steady = std::chrono::steady_clock;
	auto state = PendingExecutionResult::RESULT_NOT_READY;
	Steady::time_point idle_since;
	while (!PendingQueryResult::IsResultReady(state)) {
		const bool was_idle = state == PendingExecutionResult::NO_TASKS_AVAILABLE;
		state = (pending.*MemberOf(RunPendingTask()))(lock);
		if (state == PendingExecutionResult::BLOCKED) {
			(context.*MemberOf(AwaitBlockedTask()))(lock, pending);
		} else if (state == PendingExecutionResult::NO_TASKS_AVAILABLE) {
			const auto now = Steady::now();
			idle_since = was_idle ? idle_since : now;
			idle(std::chrono::duration_cast<std::chrono::microseconds>(now - idle_since).count());
		}
	}
}

static unique_ptr<QueryResult> ExecutePrepared(PreparedStatementWrapper &wrapper, bool streaming, lbx_idle idle) {
	auto &statement = *wrapper.statement;
	auto &context = *statement.context;
	PreparedStatement::VerifyParameters(wrapper.values, statement.named_param_map);
	PendingQueryParameters parameters;
	parameters.parameters = &wrapper.values;
	parameters.query_parameters.output_type =
		streaming ? statement.data->properties.output_type : QueryResultOutputType::FORCE_MATERIALIZED;
	auto lock = (context.*MemberOf(LockConnection()))();
	auto pending = (context.*MemberOf(BeginPending()))(*lock, statement.query, statement.data, parameters);
	if (pending->HasError()) {
		context.ProcessError(pending->GetErrorObject(), string());
	} else {
		RunPendingTasks(context, *lock, *pending, idle);
	}
	if (pending->HasError()) {
		return make_uniq<MaterializedQueryResult>(pending->GetErrorObject());
	}
	return ((*pending).*MemberOf(FinishPending()))(*lock);
}

} // namespace lbx

using namespace lbx;

extern "C" {

duckdb_state lbx_prepared_execute(duckdb_prepared_statement statement, bool streaming, lbx_idle idle,
                                  duckdb_result *result) {
	try {
		auto &wrapper = *reinterpret_cast<PreparedStatementWrapper *>(statement);
		return DuckDBTranslateResult(ExecutePrepared(wrapper, streaming, idle), result);
	} catch (const std::exception &error) {
		return DuckDBTranslateResult(make_uniq<MaterializedQueryResult>(ErrorData(error)), result);
	} catch (...) {
		return DuckDBError;
	}
}
}
