// A stage in the plan of the worker that asks: its inputs run first, then it is dispatched, and no row goes on before every shard has answered to its end. So
// another copy of a shard can begin again, and a statement never sees a part. It waits without a thread; what it holds counts against the memory limit.
#include "Plugins/DuckDBPostgres/dialect.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "../reruns/reruns.hpp"
#include "stages.hpp"

#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/parallel/interrupt.hpp"
#include "duckdb/parallel/meta_pipeline.hpp"
#include "duckdb/parallel/pipeline.hpp"

#include <condition_variable>
#include <optional>

namespace lbx {

using namespace duckdb;

static string BeyondExchange(const Stage &stage) {
	return "LBX-5005: the statement moves more than " +
	       StringUtil::BytesToHumanReadableString(stage.dispatcher->calls.exchange_bytes_max) + " between workers" +
	       (stage.reason.empty() ? "" : " (" + stage.reason + ")") +
	       "\nEXPLAIN ROUTE shows its stages. Filter or aggregate earlier, "
	       "join by the shard key, or raise cluster.exchange.";
}

// Shared by the statement and who dispatches, which may outlive the instance: nothing is touched once it is finished.
struct Answers {
	Answers(const Stage &stage, Allocator &allocator) : stage(stage), allocator(allocator), pieces(stage.shards) {}

	// Runs `change` unless it is finished, and says whether it goes on.
	bool Change(bool wakes, const std::function<void()> &change) {
		std::unique_lock<std::mutex> guard(lock);
		try {
			if (!is_finished) {
				change();
			}
		} catch (const std::exception &failure) {
			error = ErrorData(failure);
			is_unfit = dynamic_cast<const UnfitStage *>(&failure) != nullptr;
			is_finished = true;
		}
		bool goes_on = !is_finished;
		auto woken = wakes || is_finished ? std::exchange(waiting, std::nullopt) : std::nullopt;
		guard.unlock();
		if (woken) {
			woken->Callback();
		}
		if (wakes || !goes_on) {
			changed.notify_all();
		}
		return goes_on;
	}

	const Stage &stage;
	Allocator &allocator;
	std::mutex lock;
	vector<vector<AllocatedData>> pieces; // by shard
	idx_t bytes = 0;
	int64_t cpu_nanos = 0;
	bool lacks_dimensions = false, is_unfit = false;
	bool is_finished = false;
	ErrorData error;
	std::optional<InterruptState> waiting;
	// For a statement that waits on its own thread.
	std::condition_variable changed;
};

} // namespace lbx

struct lbx_gather {
	lbx::shared_ptr<lbx::Answers> answers;
};

namespace lbx {
namespace {

class PhysicalBroadcast final : public PhysicalOperator {
public:
	struct State final : public GlobalSinkState {
		explicit State(ClientContext &context) : rows(BufferAllocator::Get(context)) {}
		std::mutex writing;
		MemoryStream rows;
	};

	PhysicalBroadcast(PhysicalPlan &plan, PhysicalOperator &input, const Stage &stage)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, input.types, input.estimated_cardinality), stage(stage) {
		children.push_back(input);
	}
	string GetName() const override { return "BROADCAST"; }
	bool IsSink() const override { return true; }
	bool ParallelSink() const override { return true; }
	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override { return make_uniq<State>(context); }
	SinkResultType Sink(ExecutionContext &, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &state = input.global_state.Cast<State>();
		std::lock_guard<std::mutex> guard(state.writing);
		WriteChunk(state.rows, chunk);
		if (state.rows.GetPosition() > stage.dispatcher->calls.exchange_bytes_max / stage.shards) {
			throw InvalidInputException(BeyondExchange(stage));
		}
		return SinkResultType::NEED_MORE_INPUT;
	}

private:
	const Stage &stage;
};

struct GatherState final : public GlobalSourceState {
	~GatherState() override {
		if (answers) {
			std::lock_guard<std::mutex> guard(answers->lock);
			answers->is_finished = true;
			answers->waiting.reset();
			answers->pieces.clear();
		}
	}

	void Start(ClientContext &context, const Stage &stage) {
		answers = make_shared_ptr<Answers>(stage, BufferAllocator::Get(context));
		cost.emplace(context, stage.shards);
	}

	// Once the answers are finished. Throws their error.
	void Accept() {
		if (answers->is_unfit) {
			throw UnfitStage(answers->error.RawMessage());
		}
		if (answers->error.HasError()) {
			answers->error.Throw();
		}
		if (cost) {
			cost->Report(answers->cpu_nanos);
			cost.reset();
			LBX_INVARIANT(HeldBytes() == answers->bytes, "a stage holds the pieces that count, and no others");
		}
	}

	idx_t HeldBytes() const {
		idx_t bytes = 0;
		for (auto &own : answers->pieces) {
			for (auto &held : own) {
				bytes += held.GetSize();
			}
		}
		return bytes;
	}

	// Once all shards have answered. False at the end.
	bool Next(ClientContext &context) {
		for (; shard < answers->pieces.size(); shard++, piece = 0) {
			for (auto &pieces = answers->pieces[shard]; piece < pieces.size(); pieces[piece++].Reset(), position = 0) {
				MemoryStream stream(pieces[piece].get(), pieces[piece].GetSize());
				stream.SetPosition(position);
				if (ReadChunk(stream, chunk)) {
					position = stream.GetPosition();
					return true;
				}
				bytes_read += pieces[piece].GetSize();
				if (auto budget = ScanBudget::Of(context)) {
					budget->Spend(stream.Read<uint64_t>());
				}
			}
		}
		LBX_INVARIANT(bytes_read == answers->bytes, "each piece of a stage's answers is read once");
		return false;
	}

	shared_ptr<Answers> answers;
	std::optional<StageCost> cost;
	idx_t shard = 0, piece = 0, position = 0, bytes_read = 0;
	DataChunk chunk;
};

void Send(const Stage &stage, MemoryStream &bytes, const shared_ptr<Answers> &answers) {
	vector<const char *> versions;
	for (auto &version : stage.versions) {
		versions.push_back(version.c_str());
	}
	auto &calls = stage.dispatcher->calls;
	if (bytes.GetPosition() > calls.exchange_bytes_max / stage.shards) {
		throw InvalidInputException(BeyondExchange(stage));
	}
	lbx_stage_request request{bytes.GetData(), bytes.GetPosition(), uint32_t(stage.shards), versions.data(),
	                          versions.size()};
	request.keys = stage.keys.data();
	request.key_count = stage.keys.size();
	calls.dispatch(calls.context, &request, new lbx_gather{answers});
}

class PhysicalGather final : public PhysicalOperator {
public:
	PhysicalGather(PhysicalPlan &plan, LogicalOperator &op, Stage stage)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, op.types, op.estimated_cardinality), stage(std::move(stage)) {}
	string GetName() const override { return "GATHER"; }
	InsertionOrderPreservingMap<string> ParamsToString() const override {
		InsertionOrderPreservingMap<string> result;
		result["Stage"] = DescribeStage(stage);
		SetEstimatedCardinality(result, estimated_cardinality);
		return result;
	}
	bool IsSource() const override { return true; }
	vector<const_reference<PhysicalOperator>> GetSources() const override { return {*this}; }
	void BuildPipelines(Pipeline &current, MetaPipeline &pipelines) override {
		pipelines.GetState().SetPipelineSource(current, *this);
		for (auto &input : children) {
			input.get().sink_state.reset();
			pipelines.CreateChildMetaPipeline(current, input).Build(input.get().children[0]);
		}
	}
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &) const override { return make_uniq<GatherState>(); }
	SourceResultType GetDataInternal(ExecutionContext &context, DataChunk &chunk, OperatorSourceInput &input) const override {
		auto &state = input.global_state.Cast<GatherState>();
		if (!state.answers) {
			state.Start(context.client, stage);
			Dispatch(context.client, state.answers);
		}
		if (std::lock_guard<std::mutex> guard(state.answers->lock); !state.answers->is_finished) {
			state.answers->waiting = input.interrupt_state;
			return SourceResultType::BLOCKED;
		}
		state.Accept();
		if (!state.Next(context.client)) {
			return SourceResultType::FINISHED;
		}
		chunk.Reference(state.chunk);
		return SourceResultType::HAVE_MORE_OUTPUT;
	}

	const Stage stage;

private:
	void Dispatch(ClientContext &context, const shared_ptr<Answers> &answers) const {
		MemoryStream stream(BufferAllocator::Get(context));
		WriteSettings(stream, context, stage.kind, DialectState::Of(context)->IsPostgres(context));
		stream.WriteData(const_data_ptr_cast(stage.plan.data()), stage.plan.size());
		for (auto &input : children) {
			auto &rows = input.get().sink_state->Cast<PhysicalBroadcast::State>().rows;
			stream.WriteData(rows.GetData(), rows.GetPosition());
			EndRows(stream);
		}
		Send(stage, stream, answers);
	}
};

class LogicalGather final : public StandIn {
public:
	LogicalGather(LogicalOperator &fragment, Stage stage) : StandIn(fragment), stage(std::move(stage)) {}
	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		auto &gather = static_cast<PhysicalGather &>(planner.Make<PhysicalGather>(*this, stage));
		for (auto &child : children) {
			gather.children.push_back(planner.Make<PhysicalBroadcast>(planner.CreatePlan(*child), gather.stage));
		}
		return gather;
	}

private:
	const Stage stage;
};

} // namespace

Plan MakeGather(LogicalOperator &fragment, Stage stage) {
	return make_uniq<LogicalGather>(fragment, std::move(stage));
}

bool AwaitStage(ClientContext &context, const Stage &stage, MemoryStream &request,
                const std::function<void(idx_t answer, DataChunk &)> &receive) {
	GatherState state;
	state.Start(context, stage);
	auto answers = state.answers;
	Send(stage, request, answers);
	{
		// lbx_gather_poll wakes it too.
		std::unique_lock<std::mutex> guard(answers->lock);
		answers->changed.wait(guard, [&] { return answers->is_finished || context.interrupted; });
		if (!answers->is_finished) {
			throw InterruptException();
		}
	}
	state.Accept();
	while (!answers->lacks_dimensions && state.Next(context)) {
		receive(state.shard, state.chunk);
	}
	return !answers->lacks_dimensions;
}

string DescribeStage(const Stage &stage) {
	auto steps = StringUtil::Join(stage.steps, ", ");
	if (!stage.is_spread) {
		return steps + " at " + std::to_string(stage.shards) + " shards; " + stage.reason +
		       (stage.keys.empty() ? "" : "; pruned by the shard key");
	}
	auto &calls = stage.dispatcher->calls;
	std::unique_ptr<char, decltype(&free)> workers(
		calls.workers(calls.context, stage.versions[0].c_str(), stage.keys.data(), stage.keys.size()), free);
	return steps + " over " + std::to_string(stage.keys.size()) + " of " + std::to_string(stage.periods) +
	       " periods at " + workers.get() + "; " + stage.reason;
}

} // namespace lbx

using namespace lbx;

bool lbx_gather_add(lbx_gather *gather, uint32_t shard, const uint8_t *bytes, size_t size) {
	auto &answers = *gather->answers;
	return answers.Change(false, [&] {
		if ((answers.bytes += size) > answers.stage.dispatcher->calls.exchange_bytes_max) {
			throw UnfitStage(BeyondExchange(answers.stage));
		}
		answers.pieces.resize(MaxValue<idx_t>(answers.pieces.size(), shard + 1));
		answers.pieces[shard].push_back(answers.allocator.Allocate(size));
		memcpy(answers.pieces[shard].back().get(), bytes, size);
		if (auto report = size > 8 ? Load<uint64_t>(bytes + size - 8) : 0; report & IS_REPORT) {
			answers.cpu_nanos += report & (LACKS_DIMENSIONS - 1);
			answers.lacks_dimensions |= (report & LACKS_DIMENSIONS) != 0;
		}
	});
}

void lbx_gather_reset(lbx_gather *gather, uint32_t shard) {
	auto &answers = *gather->answers;
	answers.Change(false, [&] {
		answers.pieces.resize(MaxValue<idx_t>(answers.pieces.size(), shard + 1));
		for (auto &piece : answers.pieces[shard]) {
			answers.bytes -= piece.GetSize();
		}
		answers.pieces[shard].clear();
	});
}

bool lbx_gather_poll(lbx_gather *gather) {
	return gather->answers->Change(true, [] {});
}

void lbx_gather_finish(lbx_gather *gather, const char *error, bool may_replan) {
	gather->answers->Change(true, [&] {
		if (error && may_replan) {
			throw UnfitStage(error);
		}
		if (error) {
			throw InvalidInputException(string(error));
		}
		gather->answers->is_finished = true;
	});
}

void lbx_gather_release(lbx_gather *gather) {
	delete gather;
}
