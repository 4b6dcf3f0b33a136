// One operator gives the partials of all steps, so a plan does not grow with the number of epochs. No filter or limit
// is pushed into it: a result that it leaves for the cache is complete for its key.
#include "Plugins/DuckDBScan/invariant.hpp"
#include "step_runner.hpp"

#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"
#include "duckdb/parallel/task_executor.hpp"
#include "duckdb/parallel/task_notifier.hpp"
#include "duckdb/parallel/task_scheduler.hpp"

namespace lbx {
using namespace duckdb;

namespace {

// Fewer rows are read before a second thread has woken up.
constexpr idx_t ROWS_PER_THREAD = 250000;
// What the plan does with a group of a final aggregate takes as long as scanning so many rows.
constexpr idx_t FINAL_GROUP_COST = 16;

struct SourceData final : TableFunctionData {
	SourceData(ClientContext &context, idx_t index, bool is_derived)
		: context(context), index(index), aggregate(AggregatesOf(context, is_derived)[index]) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<SourceData>(*this); }
	bool Equals(const FunctionData &other) const override { return aggregate == AggregateOf(other); }

	static vector<shared_ptr<EpochAggregate>> &AggregatesOf(ClientContext &context, bool is_derived) {
		auto &facts = *FactsState::Of(context)->facts;
		return is_derived ? facts.derived_aggregates : facts.aggregates;
	}

	// A plan lives no longer than its connection.
	ClientContext &context;
	const idx_t index;
	const shared_ptr<EpochAggregate> aggregate;
};

struct SourceState final : GlobalTableFunctionState {
	idx_t MaxThreads() const override { return 1 + rows / ROWS_PER_THREAD; }

	shared_ptr<EpochAggregate> aggregate;
	shared_ptr<Snapshot> dataset;
	shared_ptr<Assignment> assignment;
	idx_t rows = 0;
	std::atomic<idx_t> next{0};
	vector<KernelResult> from_kernels;
	std::atomic<idx_t> next_from_kernels{0};
	// Under the assignment's lock: the union of what the threads have merged, and the steps that it still lacks.
	unique_ptr<Totals> merged;
	idx_t unmerged_steps = 0;
};

struct SourceThread final : LocalTableFunctionState {
	unique_ptr<StepRunner> over_dataset, over_rollup;
	shared_ptr<Partial> partial;
	idx_t position = 0;
	unique_ptr<Totals> merged;
	idx_t merged_steps = 0;
};

void Retain(Assignment &assignment, idx_t index, const shared_ptr<Partial> &partial) {
	std::lock_guard<std::mutex> guard(assignment.lock);
	if (partial->bytes <= assignment.bytes_left) {
		LBX_INVARIANT(!assignment.steps[index].cached && !assignment.steps[index].rollup,
		              "only a step that has read the dataset leaves a partial");
		assignment.bytes_left -= partial->bytes;
		assignment.results[index] = partial;
	}
}

vector<KernelResult> RunKernelSteps(ClientContext &context, const EpochAggregate &aggregate, Assignment &assignment) {
	vector<const Step *> steps;
	for (auto &step : assignment.steps) {
		if (step.is_kernel) {
			steps.push_back(&step);
		}
	}
	if (steps.empty()) {
		return {};
	}
	bool is_complete = steps.size() == assignment.steps.size();
	auto results = RunKernels(context, aggregate, steps, assignment.wants_steps, is_complete);
	for (auto &result : results) {
		if (result.step.IsValid()) {
			Retain(assignment, steps[result.step.GetIndex()] - assignment.steps.data(), result.partial);
		}
	}
	return results;
}

unique_ptr<SourceState> StartSteps(ClientContext &context, const shared_ptr<EpochAggregate> &planned) {
	auto state = make_uniq<SourceState>();
	state->aggregate = InstanceOf(context, planned);
	auto &aggregate = *state->aggregate;
	state->dataset = aggregate.Dataset();
	state->assignment = aggregate.Assigned();
	if (!state->assignment) {
		state->assignment = make_shared_ptr<Assignment>();
		for (auto &slice : aggregate.slices) {
			state->assignment->steps.push_back({nullptr, nullptr, slice.first_row, slice.rows, aggregate.range});
			state->assignment->steps.back().is_kernel = aggregate.kernel != nullptr;
		}
	}
	CheckSteps(context, aggregate, *state->dataset, state->assignment->steps);
	state->from_kernels = state->dataset->IsSpread() ? AskHolders(context, aggregate)
	                                                 : RunKernelSteps(context, aggregate, *state->assignment);
	for (auto &result : state->from_kernels) {
		state->rows += aggregate.is_final ? result.partial->rows.size() * FINAL_GROUP_COST : 0;
	}
	for (auto &step : state->assignment->steps) {
		if (step.is_kernel) {
			continue;
		}
		// Merging a byte of a partial takes about as long as scanning a row.
		state->rows += step.cached ? step.cached->bytes : step.rows;
		state->unmerged_steps += step.is_merged;
	}
	return state;
}

unique_ptr<GlobalTableFunctionState> StartSource(ClientContext &context, TableFunctionInitInput &input) {
	// The kernels run here, before any task does, and a statement's cost is that of its tasks.
	TaskNotifier timed(&context);
	return StartSteps(context, input.bind_data->Cast<SourceData>().aggregate);
}

shared_ptr<Partial> RunStep(ClientContext &context, SourceState &state, SourceThread &thread, idx_t index) {
	auto &assignment = *state.assignment;
	auto &step = assignment.steps[index];
	if (step.cached) {
		return step.cached;
	}
	auto &runner = step.rollup ? thread.over_rollup : thread.over_dataset;
	if (!runner || (step.rollup && runner->source != step.rollup)) {
		runner = make_uniq<StepRunner>(context, *state.aggregate, step.rollup);
	}
	auto partial = runner->Run(step);
	if (!step.rollup) {
		Retain(assignment, index, partial);
	}
	return partial;
}

void RetainMerged(SourceState &state, const EpochAggregate &aggregate, Partial &partial, idx_t steps) {
	std::lock_guard<std::mutex> guard(state.assignment->lock);
	LBX_INVARIANT(steps <= state.unmerged_steps, "each step enters a merged partial once");
	if (!state.merged) {
		state.merged = make_uniq<Totals>(aggregate, true);
	}
	if (!state.merged->Merge(partial) || (state.unmerged_steps -= steps) > 0) {
		return;
	}
	auto &result = state.assignment->results.back() = state.merged->Finish();
	// It may outlive the partials that were charged for the numbers of its strings.
	for (auto &ids : result->ids) {
		std::lock_guard<std::mutex> own(ids->lock);
		result->bytes += ids->numbering.Bytes();
	}
}

// Null at the end. A thread's merged steps come last, as one partial.
shared_ptr<Partial> NextPartial(ClientContext &context, SourceState &state, SourceThread &thread) {
	auto &aggregate = *state.aggregate;
	if (auto index = state.next_from_kernels++; index < state.from_kernels.size()) {
		return std::move(state.from_kernels[index].partial);
	}
	for (idx_t index; (index = state.next++) < state.assignment->steps.size();) {
		if (state.assignment->steps[index].is_kernel) {
			continue;
		}
		auto partial = RunStep(context, state, thread, index);
		if (!state.assignment->steps[index].is_merged) {
			return partial;
		}
		if (!thread.merged) {
			thread.merged = make_uniq<Totals>(aggregate, true);
		}
		if (!thread.merged->Merge(*partial)) {
			return partial;
		}
		thread.merged_steps++;
	}
	if (thread.merged_steps == 0) {
		return nullptr;
	}
	auto partial = thread.merged->Finish();
	RetainMerged(state, aggregate, *partial, std::exchange(thread.merged_steps, 0));
	return partial;
}

void ReadSource(ClientContext &context, TableFunctionInput &input, DataChunk &output) {
	// Bitmaps are large: a chunk does not copy more than this.
	constexpr idx_t CHUNK_BYTES = 256 << 10;
	auto &thread = input.local_state->Cast<SourceThread>();
	for (idx_t bytes = 0; output.size() < STANDARD_VECTOR_SIZE && bytes < CHUNK_BYTES;) {
		if (!thread.partial || thread.position == thread.partial->rows.size()) {
			if (!(thread.partial = NextPartial(context, input.global_state->Cast<SourceState>(), thread))) {
				return;
			}
			thread.position = 0;
			continue;
		}
		auto &rows = thread.partial->rows;
		auto count = MinValue(rows.size() - thread.position, STANDARD_VECTOR_SIZE - output.size());
		// No cache has a final aggregate's rows, so the plan may have them as they are.
		if (output.size() == 0 && input.global_state->Cast<SourceState>().aggregate->is_final) {
			for (idx_t i = 0; i < rows.ColumnCount(); i++) {
				output.data[i].Slice(rows.data[i], thread.position, thread.position + count);
			}
			thread.position += count;
			return output.SetCardinality(count);
		}
		for (idx_t i = 0; i < rows.ColumnCount(); i++) {
			VectorOperations::Copy(rows.data[i], output.data[i], thread.position + count, thread.position,
			                       output.size());
		}
		thread.position += count;
		bytes += thread.partial->bytes / rows.size() * count;
		output.SetCardinality(output.size() + count);
	}
}

// Takes steps until none is left. Neighbouring partials become one while their groups are few.
class MergingTask final : public BaseExecutorTask {
public:
	MergingTask(TaskExecutor &executor, ClientContext &context, SourceState &state,
	            vector<shared_ptr<Partial>> &results)
		: BaseExecutorTask(executor), context(context), state(state), results(results) {}

	void ExecuteTask() override {
		SourceThread thread;
		for (shared_ptr<Partial> partial; (partial = NextPartial(context, state, thread));) {
			if (context.interrupted) {
				throw InterruptException();
			}
			Add(std::move(partial));
		}
		Flush();
	}

private:
	void Add(shared_ptr<Partial> partial) {
		bool may_merge = first && !state.aggregate->NeedsKernel();
		if (may_merge && first->rows.size() + partial->rows.size() <= STANDARD_VECTOR_SIZE) {
			merged = make_uniq<Totals>(*state.aggregate, true);
			merged->Merge(*std::exchange(first, nullptr));
		}
		if (!merged || !merged->Merge(*partial)) {
			Flush();
			first = std::move(partial);
		}
	}

	void Flush() {
		if (auto done = merged ? std::exchange(merged, nullptr)->Finish() : std::exchange(first, nullptr)) {
			results.push_back(std::move(done));
		}
	}

	ClientContext &context;
	SourceState &state;
	vector<shared_ptr<Partial>> &results;
	// At most one of the two is set: a partial that stays alone is not copied.
	shared_ptr<Partial> first;
	unique_ptr<Totals> merged;
};

} // namespace

vector<shared_ptr<Partial>> ComputePartials(ClientContext &context, const shared_ptr<EpochAggregate> &aggregate) {
	auto state = StartSteps(context, aggregate);
	auto &scheduler = TaskScheduler::GetScheduler(context);
	vector<vector<shared_ptr<Partial>>> results(MinValue<idx_t>(state->MaxThreads(), scheduler.NumberOfThreads()));
	TaskExecutor executor(context);
	if (results.size() == 1) {
		MergingTask(executor, context, *state, results[0]).ExecuteTask();
		return std::move(results[0]);
	}
	for (auto &own : results) {
		executor.ScheduleTask(make_uniq<MergingTask>(executor, context, *state, own));
	}
	executor.WorkOnTasks();
	vector<shared_ptr<Partial>> all;
	for (auto &own : results) {
		all.insert(all.end(), own.begin(), own.end());
	}
	return all;
}

TableFunction SourceFunction(const string &name) {
	TableFunction function(name, {}, nullptr);
	function.bind = [](auto &, auto &input, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("%s is part of plans; name the relation instead", input.table_function.name);
	};
	// The kernels run at the start, on the statement's own thread, and DuckDB's threads help them. On one of those they
	// would have one helper less, since the statement's thread takes only the tasks of its own pipelines.
	function.global_initialization = TableFunctionInitialization::INITIALIZE_ON_SCHEDULE;
	function.cardinality = [](ClientContext &, const FunctionData *data) {
		return make_uniq<NodeStatistics>(data->Cast<SourceData>().aggregate->estimated_rows);
	};
	function.to_string = [](TableFunctionToStringInput &input) {
		InsertionOrderPreservingMap<string> result;
		auto &data = input.bind_data->Cast<SourceData>();
		result["Relation"] = data.aggregate->relation;
		if (auto dataset = data.aggregate->snapshot.lock(); dataset && dataset->IsSpread()) {
			result["Stage"] = DescribeHolders(data.context, *data.aggregate);
		}
		return result;
	};
	// The optimizer copies and compares plans in their serialized form.
	function.serialize = [](Serializer &serializer, const optional_ptr<FunctionData> data, const TableFunction &) {
		serializer.WriteProperty(100, "aggregate", data->Cast<SourceData>().index);
		serializer.WriteProperty(101, "is_derived", AggregateOf(*data)->derived_input.IsValid());
	};
	function.deserialize = [](Deserializer &deserializer, TableFunction &) -> unique_ptr<FunctionData> {
		auto index = deserializer.ReadProperty<idx_t>(100, "aggregate");
		auto is_derived = deserializer.ReadProperty<bool>(101, "is_derived");
		return make_uniq<SourceData>(deserializer.Get<ClientContext &>(), index, is_derived);
	};
	return function;
}

TableFunction PartialSourceFunction() {
	auto function = SourceFunction("lbx_partial_aggregate");
	std::tie(function.function, function.init_global) = std::tuple(ReadSource, StartSource);
	function.init_local = [](auto &, auto &, auto *) -> unique_ptr<LocalTableFunctionState> {
		return make_uniq<SourceThread>();
	};
	function.table_scan_progress = [](ClientContext &, const FunctionData *, const GlobalTableFunctionState *global) {
		auto &state = global->Cast<SourceState>();
		return MinValue(100.0, 100.0 * double(state.next) / double(state.assignment->steps.size() + 1));
	};
	return function;
}

bool IsSource(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_GET &&
	       dynamic_cast<const SourceData *>(op.Cast<LogicalGet>().bind_data.get());
}

const shared_ptr<EpochAggregate> &AggregateOf(const FunctionData &source) {
	return source.Cast<SourceData>().aggregate;
}

LogicalPlan MakeSource(ClientContext &context, TableFunction function, const shared_ptr<EpochAggregate> &aggregate,
                       vector<LogicalType> types, idx_t table) {
	bool is_derived = aggregate->derived_input.IsValid();
	auto &known = SourceData::AggregatesOf(context, is_derived);
	known.push_back(aggregate);
	auto data = make_uniq<SourceData>(context, known.size() - 1, is_derived);
	vector<string> names;
	for (idx_t i = 0; i < types.size(); i++) {
		names.push_back("partial_" + std::to_string(i));
	}
	auto get = make_uniq<LogicalGet>(table, std::move(function), std::move(data), types, std::move(names));
	for (idx_t i = 0; i < types.size(); i++) {
		get->AddColumnId(i);
	}
	return std::move(get);
}

} // namespace lbx
