// DuckDB has one queue of tasks for each instance. Its workers have the priority of clients' statements, and run a task
// to its end whoever it belongs to. A background statement therefore gets a scheduler of its own, without workers.
//
// DuckDB finds a connection's scheduler by one function, which it calls through the dynamic linker. The definition
// below takes its place in every executable. A shared library that does not export it keeps DuckDB's, and there the
// workers take background tasks too.
#include "own_tasks.hpp"

#include "duckdb/main/client_config.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/parallel/task_scheduler.hpp"

namespace lbx {
using namespace duckdb;

struct OwnScheduler final : ClientContextState {
	static constexpr const char *KEY = "lbx_scheduler";

	explicit OwnScheduler(DatabaseInstance &instance) : scheduler(instance) {}

	TaskScheduler scheduler;
	std::atomic<bool> is_used{true};
};

void KeepTasksOnOwnThread(ClientContext &context) {
	Value ignored;
	if (!ClientConfig::GetConfig(context).GetUserVariable("lbx_uses_workers", ignored)) {
		context.registered_state->GetOrCreate<OwnScheduler>(OwnScheduler::KEY, *context.db)->is_used = true;
	}
}

void ShareTasksWithWorkers(ClientContext &context) {
	if (auto own = context.registered_state->Get<OwnScheduler>(OwnScheduler::KEY)) {
		own->is_used = false;
	}
}

} // namespace lbx

// The connection decides, and not the calling thread: any thread may wake a blocked task.
__attribute__((visibility("default"))) duckdb::TaskScheduler &
duckdb::TaskScheduler::GetScheduler(duckdb::ClientContext &context) {
	auto own = context.registered_state->Get<lbx::OwnScheduler>(lbx::OwnScheduler::KEY);
	return own && own->is_used ? own->scheduler : GetScheduler(*context.db);
}
