// DuckDB has one queue of tasks for each instance. Its workers have the priority of clients' statements, and run a task
// to its end whoever it belongs to. A background statement therefore gets a scheduler of its own, without workers.
// The statements of a role that gives way to others share a second one, whose workers have their lower priority.
//
// DuckDB finds a connection's scheduler by one function, which it calls through the dynamic linker. The definition
// below takes its place in every executable. A shared library that does not export it keeps DuckDB's, and there the
// workers take background tasks too.
#include "own_tasks.hpp"

#include "duckdb/main/client_config.hpp"
#include "duckdb/main/client_context_state.hpp"
#include "duckdb/parallel/task_scheduler.hpp"
#include "lbx_reruns.h"

#include <map>

namespace lbx {
using namespace duckdb;

struct OwnScheduler final : ClientContextState {
	static constexpr const char *KEY = "lbx_scheduler";

	explicit OwnScheduler(DatabaseInstance &instance) : scheduler(instance) {}

	TaskScheduler scheduler;
	std::atomic<bool> is_used{false};
	// Set once, before `gives_way`.
	std::shared_ptr<TaskScheduler> low;
	std::atomic<bool> gives_way{false};
};

// Its workers inherit the priority of the thread that first asks, and end with the last connection that has it.
static std::shared_ptr<TaskScheduler> LowPriorityScheduler(DatabaseInstance &instance) {
	static auto &lock = *new std::mutex;
	static auto &all = *new std::map<DatabaseInstance *, std::weak_ptr<TaskScheduler>>;
	std::lock_guard<std::mutex> guard(lock);
	auto low = all[&instance].lock();
	if (!low) {
		all[&instance] = low = std::make_shared<TaskScheduler>(instance);
		low->SetThreads(TaskScheduler::GetScheduler(instance).NumberOfThreads(), 1);
		low->RelaunchThreads();
	}
	return low;
}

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
	if (own && own->is_used) {
		return own->scheduler;
	}
	return own && own->gives_way ? *own->low : GetScheduler(*context.db);
}

void lbx_connection_give_way(duckdb_connection connection, bool gives_way) {
	auto &context = *reinterpret_cast<duckdb::Connection *>(connection)->context;
	auto own = context.registered_state->GetOrCreate<lbx::OwnScheduler>(lbx::OwnScheduler::KEY, *context.db);
	if (gives_way && !own->low) {
		own->low = lbx::LowPriorityScheduler(*context.db);
	}
	own->gives_way = gives_way;
}
