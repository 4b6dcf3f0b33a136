// The C interface of lbx_reruns.h.
#include "reruns.hpp"
#include "Plugins/DuckDBScan/audit.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"
#include "Plugins/DuckDBPostgres/functions/time/statement_start.hpp"
#include "own_tasks.hpp"

#include <pthread.h>
#include <thread>
#include <time.h>

struct lbx_table_rows {
	lbx::ScanContext::Snapshots snapshots;
};

namespace lbx {
using namespace duckdb;

namespace {

// A task may run those of another statement, as a recursive WITH does. Only the outermost is timed.
thread_local int task_depth = 0;
thread_local int64_t task_start = 0;

} // namespace

struct TaskTimer final : ClientContextState {
	static shared_ptr<TaskTimer> Of(ClientContext &context) {
		return context.registered_state->GetOrCreate<TaskTimer>("lbx_task_timer");
	}

	void OnTaskStart(ClientContext &) override {
		if (task_depth++ == 0) {
			task_start = WorkNanosOfThread();
		}
	}

	void OnTaskStop(ClientContext &) override {
		if (task_depth > 0 && --task_depth == 0) {
			nanos += WorkNanosOfThread() - task_start;
		}
	}

	std::atomic<int64_t> nanos{0};
};

struct ThreadTimer {
	ThreadTimer() {
		pthread_getcpuclockid(pthread_self(), &clock);
		start = ReadClock(clock);
	}

	// Any thread.
	int64_t Spent() const { return ReadClock(clock) - start; }

	clockid_t clock = CLOCK_THREAD_CPUTIME_ID;
	int64_t start;
	// The tasks that have started on it and not stopped.
	int depth = 0;
};

// DuckDB's workers may take the tasks of a stage or an urgent job (own_tasks.cpp). So its scans are serial, which
// leaves the other workers to clients, and its time is read from each thread's clock while the task is running.
struct RerunState final : ClientContextState {
	static constexpr const char *KEY = RERUN_STATE_KEY;
	static shared_ptr<RerunState> Of(ClientContext &context) { return context.registered_state->Get<RerunState>(KEY); }

	// Its own thread is timed throughout.
	RerunState() { threads[std::this_thread::get_id()].depth = 1; }

	void OnTaskStart(ClientContext &) override {
		if (std::this_thread::get_id() == owner && pause) {
			pause(pause_argument);
		}
		std::lock_guard<std::mutex> guard(lock);
		threads[std::this_thread::get_id()].depth++;
	}

	void OnTaskStop(ClientContext &) override {
		std::lock_guard<std::mutex> guard(lock);
		if (auto own = threads.find(std::this_thread::get_id()); own != threads.end() && --own->second.depth == 0) {
			ended_nanos += own->second.Spent();
			threads.erase(own);
		}
	}

	int64_t Spent() const {
		std::lock_guard<std::mutex> guard(lock);
		auto nanos = ended_nanos;
		for (auto &[thread, timer] : threads) {
			nanos += timer.Spent();
		}
		return nanos;
	}

	// At other workers.
	int64_t SpentInStages() const {
		std::lock_guard<std::mutex> guard(lock);
		auto nanos = stage_nanos;
		for (auto stage : stages) {
			nanos += stage->Estimate();
		}
		return nanos;
	}

	void BeginStage(const StageCost &stage) {
		std::lock_guard<std::mutex> guard(lock);
		stages.insert(&stage);
	}

	void EndStage(const StageCost &stage, int64_t nanos) {
		std::lock_guard<std::mutex> guard(lock);
		stages.erase(&stage);
		stage_nanos += nanos;
	}

	Certainty certainty;
	// Only its own thread uses them.
	void (*pause)(void *) = nullptr;
	void *pause_argument = nullptr;

private:
	const std::thread::id owner = std::this_thread::get_id();
	mutable std::mutex lock;
	std::map<std::thread::id, ThreadTimer> threads;
	std::set<const StageCost *> stages;
	int64_t ended_nanos = 0, stage_nanos = 0;
};

namespace {

struct AllReruns {
	// Never destroyed: statements read it while the process exits.
	static AllReruns &Get() {
		static auto all = new AllReruns();
		return *all;
	}

	std::mutex lock;
	std::set<const RerunState *> running;
	int64_t ended_nanos = 0;
};

void NoteCertainty(OptimizerExtensionInput &input, unique_ptr<LogicalOperator> &plan) {
	if (auto state = RerunState::Of(input.context)) {
		// The binder computes LIMIT and the arguments of table functions, so the plan no longer shows such a call.
		bool has_read_clock =
			input.context.registered_state->Get<ClientContextState>(STATEMENT_START_READ_KEY) != nullptr;
		state->certainty = has_read_clock ? Certainty() : CertaintyOf(*plan);
	}
}

} // namespace

void RegisterRerunPasses(ClientContext &context) {
	OptimizerExtension optimizer;
	optimizer.pre_optimize_function = NoteCertainty;
	OptimizerExtension::Register(DBConfig::GetConfig(context), std::move(optimizer));
}

void SetRerunStage(ClientContext &context, bool is_rerun) {
	context.registered_state->Remove(RerunState::KEY);
	if (is_rerun) {
		// Its scans must not use the indexes that it checks.
		context.registered_state->Remove(Kernels::KEY);
		context.registered_state->GetOrCreate<RerunState>(RerunState::KEY);
	}
}

int64_t TakeTaskNanos(ClientContext &context) {
	auto now = task_depth > 0 ? WorkNanosOfThread() : task_start;
	return TaskTimer::Of(context)->nanos.exchange(0) + now - std::exchange(task_start, now);
}

TimedWork::TimedWork(ClientContext &context) : context(context), timer(TaskTimer::Of(context)) {
	timer->OnTaskStart(context);
}

TimedWork::~TimedWork() {
	timer->OnTaskStop(context);
}

StageCost::StageCost(ClientContext &context, idx_t workers)
	: timer(TaskTimer::Of(context)), rerun(RerunState::Of(context)), workers(workers),
	  start(ReadClock(CLOCK_MONOTONIC)) {
	if (rerun) {
		rerun->BeginStage(*this);
	}
}

StageCost::~StageCost() {
	if (rerun) {
		rerun->EndStage(*this, reported.value_or(Estimate()));
	}
}

void StageCost::Report(int64_t nanos) {
	reported = nanos;
	timer->nanos += nanos;
}

int64_t StageCost::Estimate() const {
	return workers * (ReadClock(CLOCK_MONOTONIC) - start);
}

} // namespace lbx

using namespace lbx;

int64_t lbx_thread_cpu_nanos(void) {
	return WorkNanosOfThread();
}

int64_t lbx_connection_take_task_nanos(duckdb_connection connection) {
	return TaskTimer::Of(ContextOf(connection))->nanos.exchange(0);
}

bool lbx_connection_is_memory_short(duckdb_connection connection) {
	return IsMemoryShort(ContextOf(connection));
}

lbx_table_rows *lbx_table_rows_pin(duckdb_connection connection, const lbx_facts *facts) {
	try {
		auto rows = std::make_unique<lbx_table_rows>();
		for (auto &relation : facts->facts->relations) {
			if (auto table = relation.live.lock()) {
				rows->snapshots[table] = ScanContext::Of(ContextOf(connection))->Peek(table);
			} else if (relation.numbers.kind == LBX_LIVE) {
				return nullptr;
			}
		}
		return rows.release();
	} catch (const std::exception &) {
		return nullptr;
	}
}

void lbx_table_rows_release(lbx_table_rows *rows) {
	delete rows;
}

static void BeginRerun(ClientContext &context) {
	KeepTasksOnOwnThread(context);
	auto state = context.registered_state->GetOrCreate<RerunState>(RerunState::KEY);
	std::lock_guard<std::mutex> guard(AllReruns::Get().lock);
	AllReruns::Get().running.insert(state.get());
}

void lbx_rerun_begin(duckdb_connection connection, const lbx_table_rows *rows) {
	ScanContext::Of(ContextOf(connection))->Pin(rows ? rows->snapshots : ScanContext::Snapshots());
	BeginRerun(ContextOf(connection));
}

void lbx_rerun_begin_beside(duckdb_connection connection, duckdb_connection original,
                            const lbx_dependencies *dependencies) {
	auto own = ScanContext::Of(ContextOf(connection)), theirs = ScanContext::Of(ContextOf(original));
	own->token = theirs->token.load();
	own->Hold(true);
	if (auto catalog = dependencies->dependencies->catalog) {
		own->Held(catalog, theirs->Held(catalog, catalog->State()));
	}
	BeginRerun(ContextOf(connection));
}

void lbx_rerun_end(duckdb_connection connection) {
	auto state = RerunState::Of(ContextOf(connection));
	auto &all = AllReruns::Get();
	std::lock_guard<std::mutex> guard(all.lock);
	all.ended_nanos += all.running.erase(state.get()) ? state->Spent() : 0;
}

void lbx_rerun_set_pause(duckdb_connection connection, void (*pause)(void *), void *argument) {
	if (auto state = RerunState::Of(ContextOf(connection))) {
		state->pause = pause;
		state->pause_argument = argument;
	}
}

int64_t lbx_rerun_cpu_nanos(duckdb_connection connection) {
	auto state = RerunState::Of(ContextOf(connection));
	return state ? state->Spent() + state->SpentInStages() : 0;
}

int64_t lbx_all_reruns_cpu_nanos(void) {
	auto &all = AllReruns::Get();
	std::lock_guard<std::mutex> guard(all.lock);
	auto nanos = all.ended_nanos;
	for (auto state : all.running) {
		nanos += state->Spent();
	}
	return nanos;
}

void lbx_connection_defer_join_indexes(duckdb_connection connection, bool defers) {
	if (auto state = FactsState::Of(ContextOf(connection))) {
		state->defers_join_indexes = defers;
	}
}

bool lbx_dependencies_await_join_index(const lbx_dependencies *handle) {
	return !handle->dependencies->awaited.empty();
}

bool lbx_connection_defer_kernel_builds(duckdb_connection connection, bool defers) {
	auto state = FactsState::Of(ContextOf(connection));
	if (!state) {
		return false;
	}
	state->defers_kernel_builds = defers;
	return state->has_deferred_kernel_builds.exchange(false);
}

lbx_certainty lbx_rerun_certainty(duckdb_connection connection) {
	auto &own = RerunState::Of(ContextOf(connection))->certainty;
	return {own.columns.data(), own.columns.size(), own.order.data(), own.order.size(), own.limit, own.has_offset};
}
