// A statement that runs again without acceleration, on a connection of its own (lbx_reruns.h).
#pragma once
#include "Plugins/AccelerationBasics/terms/kernel_plan.hpp"
#include "lbx_reruns.h"

namespace lbx {

// See lbx_certainty.
struct Certainty {
	vector<lbx_column_certainty> columns;
	vector<uint32_t> order;
	int64_t limit = 0;
	bool has_offset = false;
};

// certainty.cpp. Of a plan before the optimizer.
Certainty CertaintyOf(duckdb::LogicalOperator &plan);

// reruns.cpp
void RegisterRerunPasses(ClientContext &context);
// At a shard or holder: whether the connection's next stage is part of a rerun.
void SetRerunStage(ClientContext &context, bool is_rerun);
// The CPU time of the connection's tasks since the last call, with that of the caller's own task so far.
int64_t TakeTaskNanos(ClientContext &context);

struct TaskTimer;
struct RerunState;

// Counts what its thread does meanwhile as a task of the connection.
class TimedWork {
public:
	explicit TimedWork(ClientContext &context);
	TimedWork(const TimedWork &) = delete;
	~TimedWork();

private:
	ClientContext &context;
	const shared_ptr<TaskTimer> timer;
};

// Adds a stage's CPU time at other workers to its statement's. Until they report it, and if they never do, a rerun is
// charged one busy thread at each of them.
class StageCost {
public:
	StageCost(ClientContext &context, idx_t workers);
	StageCost(const StageCost &) = delete;
	~StageCost();
	void Report(int64_t nanos);
	int64_t Estimate() const;

private:
	const shared_ptr<TaskTimer> timer;
	const shared_ptr<RerunState> rerun;
	const int64_t workers, start;
	std::optional<int64_t> reported;
};

} // namespace lbx
