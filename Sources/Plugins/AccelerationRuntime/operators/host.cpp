// Runs the kernels within a query: on DuckDB's threads, under its memory limit, and with its expressions. No exception
// passes through Swift: a call that fails keeps it and returns false, and it is thrown again at the end.
#include "Plugins/DuckDBScan/rerun.hpp"
#include "Plugins/AccelerationBasics/plan/long_lists.hpp"
#include "kernel_services.hpp"
#include "Plugins/AccelerationBasics/terms/documents.hpp"

#include "duckdb/parallel/task_executor.hpp"
#include "duckdb/parallel/task_scheduler.hpp"
#include "duckdb/storage/buffer_manager.hpp"

#include <condition_variable>

namespace lbx {
using namespace duckdb;

namespace {

static_assert(LBX_BLOCK_ROWS <= STANDARD_VECTOR_SIZE && sizeof(sel_t) == sizeof(uint32_t));

// A time function is evaluated for at most so many buckets, or one for so many rows.
constexpr idx_t TIME_STEPS_MIN = 8192, ROWS_PER_TIME_STEP = 256;
constexpr idx_t FINAL_PART_GROUPS = 16384;

class WorkerTask final : public BaseExecutorTask {
public:
	WorkerTask(TaskExecutor &executor, std::function<void()> work)
		: BaseExecutorTask(executor), work(std::move(work)) {}
	void ExecuteTask() override { work(); }

private:
	const std::function<void()> work;
};

// DuckDB's executor spins until its tasks have ended, which doubles the CPU time while one row group is left.
class BusyWorkers {
public:
	void Begin() { count++; }

	void End() {
		std::lock_guard<std::mutex> guard(lock);
		if (--count == 0) {
			ended.notify_one();
		}
	}

	// Most tasks end before a sleeping thread would have woken up.
	void Wait() {
		constexpr int SPINS_MAX = 128;
		for (int spin = 0; spin < SPINS_MAX && count > 0; spin++) {
			TaskScheduler::YieldThread();
		}
		std::unique_lock<std::mutex> guard(lock);
		ended.wait(guard, [&] { return count == 0; });
	}

private:
	std::atomic<int> count{0};
	std::mutex lock;
	std::condition_variable ended;
};

// An expression, ready to run.
struct Program {
	Program(ClientContext &context, const Expression &source, idx_t inputs)
		: expression(WithHashedLists(source.Copy())), executor(context, *expression), reads(inputs) {
		ExpressionIterator::VisitExpression<BoundReferenceExpression>(
			*expression, [&](auto &reference) { reads[reference.index] = true; });
	}

	const Bound expression;
	ExpressionExecutor executor;
	// For each input.
	std::vector<bool> reads;
};

// One worker's state of one expression.
struct Evaluator {
	Evaluator(ClientContext &context, const KernelPlan::Computed &computed)
		: whole(context, *computed.expression, computed.operands.size()) {
		auto types = computed.operand_types;
		for (auto &path : computed.paths) {
			types.push_back(path.type);
		}
		if (computed.over_paths) {
			over_paths.emplace(context, *computed.over_paths, types.size());
		}
		if (!types.empty()) {
			input.Initialize(context, types);
		}
		output.Initialize(context, {computed.expression->return_type});
	}

	// Notes the rows that are asked for. Returns whether they are those of the call before, whose values `output` has.
	bool Repeats(size_t scan, size_t start, const uint32_t *rows, size_t count) {
		auto end = rows ? rows + count : rows;
		if (last == std::tuple(scan, start, count) && std::equal(rows, end, last_rows.begin(), last_rows.end())) {
			return true;
		}
		last = {scan, start, count};
		last_rows.assign(rows, end);
		return false;
	}

	Program whole;
	std::optional<Program> over_paths;
	DataChunk input, output;
	std::optional<std::tuple<size_t, size_t, size_t>> last;
	vector<uint32_t> last_rows;
};

template <class STORED, class WIDE>
void CopyWidened(const UnifiedVectorFormat &format, idx_t count, void *values) {
	for (idx_t row = 0; row < count; row++) {
		static_cast<WIDE *>(values)[row] = Load<STORED>(format.data + format.sel->get_index(row) * sizeof(STORED));
	}
}

template <class STORED, class WIDE>
void CopyNarrowed(const void *values, idx_t count, Vector &result) {
	std::copy_n(static_cast<const WIDE *>(values), count, reinterpret_cast<STORED *>(FlatVector::GetData(result)));
}

// The inverse of CopyKernelValues. Texts are copied, since the expression that made them may run again meanwhile.
void ReadArgument(const lbx_kernel_argument &argument, idx_t count, Vector &result) {
	for (idx_t row = 0; argument.nulls && row < count; row++) {
		if (argument.nulls[row]) {
			FlatVector::Validity(result).SetInvalid(row);
		}
	}
	switch (SignedForm(result.GetType())) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
		return CopyNarrowed<int8_t, int64_t>(argument.values, count, result);
	case PhysicalType::INT16:
		return CopyNarrowed<int16_t, int64_t>(argument.values, count, result);
	case PhysicalType::INT32:
		return CopyNarrowed<int32_t, int64_t>(argument.values, count, result);
	case PhysicalType::INT128:
		return CopyNarrowed<hugeint_t, hugeint_t>(argument.values, count, result);
	case PhysicalType::FLOAT:
		return CopyNarrowed<float, double>(argument.values, count, result);
	case PhysicalType::VARCHAR:
		for (idx_t row = 0; row < count; row++) {
			auto &text = static_cast<const lbx_kernel_value *>(argument.values)[row];
			FlatVector::GetData<string_t>(result)[row] =
				StringVector::AddStringOrBlob(result, string_t(reinterpret_cast<const char *>(text.low), text.high));
		}
		return;
	default:
		return CopyNarrowed<int64_t, int64_t>(argument.values, count, result);
	}
}

class KernelHost : public KernelCallbacks<KernelHost> {
	friend KernelCallbacks;

public:
	// The rows of a derived relation were counted where they came from.
	KernelHost(ClientContext &context, const EpochAggregate &aggregate, bool counts_rows = true)
		: context(context), aggregate(aggregate), plan(*aggregate.kernel), dataset(aggregate.Dataset()),
		  budget(counts_rows && !aggregate.dataset.empty() ? ScanBudget::Of(context) : nullptr),
		  workers(TaskScheduler::GetScheduler(context).NumberOfThreads()), documents(context, plan, *dataset),
		  evaluators(workers * plan.computed.size()) {}

	~KernelHost() { BufferManager::GetBufferManager(context).FreeReservedMemory(reserved); }

	vector<KernelResult> Run(const vector<const Step *> &steps, bool wants_steps, bool is_complete) {
		for (uint32_t index = 0; index < steps.size(); index++) {
			auto &step = *steps[index];
			auto last = dataset->GroupOf(step.first_row + step.rows - 1);
			for (auto group = dataset->GroupOf(step.first_row); group <= last; group++) {
				AddScan(group, index, step.range);
			}
		}
		Send(wants_steps, is_complete ? aggregate.top : TopGroups());
		return std::move(results);
	}

	void Order(std::vector<uint32_t> &places, std::vector<uint8_t> &marks) {
		for (idx_t group = 0; group < dataset->GroupCount(); group++) {
			AddScan(group, 0, aggregate.range);
		}
		Send(false, {});
		std::tie(places, marks) = std::tuple(std::move(ordered_places), std::move(ordered_marks));
	}

	void Select(const SelectionVisitor &visit) {
		for (idx_t group = 0; group < dataset->GroupCount(); group++) {
			AddScan(group, 0, aggregate.range);
		}
		visit_selection = visit;
		Send(false, {});
	}

	FoundRows LookUp(const vector<idx_t> &wanted) {
		for (auto group : wanted) {
			if (!dataset->IsAbsent(group)) {
				AddScan(group, 0, ALL_TIMES);
			}
		}
		Send(false, {});
		return std::move(found_rows);
	}

private:
	void Send(bool wants_steps, TopGroups top) {
		if (scans.empty()) {
			return;
		}
		for (idx_t i = 0; i < scans.size(); i++) {
			scans[i].chunks = chunks.data() + i * plan.read.size();
		}
		are_verified = std::vector<std::atomic<bool>>(scans.size());
		auto keys = Keys();
		// A warm-up keeps to its own thread, whose priority is low.
		auto host = Callbacks(IsRerun(context) ? 1 : uint32_t(workers), IsRerun(context));
		lbx_kernel_request request{host,
		                           plan.columns.data(),
		                           scans.data(),
		                           plan.filters.data(),
		                           keys.data(),
		                           plan.measures.data(),
		                           plan.columns.size(),
		                           scans.size(),
		                           plan.filters.size(),
		                           keys.size(),
		                           plan.measures.size()};
		auto expressions = Expressions();
		std::tie(request.expressions, request.expression_count) = std::tuple(expressions.data(), expressions.size());
		request.measure_count = visit_selection ? 0 : request.measure_count;
		request.dataset_rows = dataset->RowCount();
		request.time_column = plan.time_column;
		request.filter_signature = plan.filter_signature.c_str();
		request.wants_steps = wants_steps;
		auto table = plan.measures.empty() ? aggregate.table.lock() : nullptr;
		std::tie(request.table, request.table_name) =
			std::tuple(table ? table->Context() : nullptr, aggregate.relation.c_str());
		if (auto &ordering = aggregate.ordering) {
			bool has_nulls_first =
				!ordering->orders.empty() && ordering->orders[0].null_order == OrderByNullType::NULLS_FIRST;
			request.order = {true, has_nulls_first, uint32_t(ordering->rank_max)};
		}
		std::tie(request.top_count, request.top_measure, request.top_is_ascending) =
			std::tuple(top.count, top.count ? plan.measure_inputs[top.measure].first : 0, top.is_ascending);
		auto &kernels = plan.kernels->given;
		auto status = kernels.run(kernels.context, aggregate.dataset.c_str(), &request);
		RethrowFailure();
		if (status != LBX_KERNEL_DONE) {
			throw OutOfRangeException("Overflow in HUGEINT addition");
		}
		for (auto group : groups) {
			dataset->CheckMemory(group);
		}
	}

	// Zone maps drop row groups before the kernels hear of them.
	void AddScan(idx_t group, uint32_t step, const lbx_time_range &range) {
		auto &rows = dataset->Group(group);
		auto time = aggregate.time_column;
		if (aggregate.IsPruned(rows) || (time.IsValid() && !ZoneOf(rows, time.GetIndex()).Overlaps(range))) {
			return;
		}
		auto [epoch, ordinal] = aggregate.group_keys[group];
		ordinal = epoch == 0 ? OpenOrdinalOf(*dataset, group) : ordinal;
		groups.push_back(group);
		scans.push_back({epoch, ordinal, rows.rows, step, range.is_set, range.low, range.high, nullptr, rows.visible,
		                 plan.filter_versions.Of(rows)});
		for (auto column : plan.read) {
			chunks.push_back(ChunkOf(rows, column, dataset->types[column]));
		}
	}

	// Without steps if there is no function, or it has too many.
	lbx_kernel_steps StepsOf(const TimeFunction *function, uint32_t slot) {
		Zone all{INT64_MAX, INT64_MIN, false};
		idx_t rows = 0;
		for (idx_t i = 0; function && i < scans.size(); i++) {
			auto zone = ZoneOf(dataset->Group(groups[i]), plan.read[slot]);
			auto &scan = scans[i];
			bool has_range = scan.has_range && slot == plan.time_column;
			all.min = MinValue(all.min, MaxValue(zone.min, has_range ? scan.low : INT64_MIN));
			all.max = MaxValue(all.max, MinValue(zone.max, has_range ? scan.high : INT64_MAX));
			all.has_nulls |= zone.has_nulls && !has_range;
			rows += scan.rows;
		}
		auto count_max = MaxValue(TIME_STEPS_MIN, rows / ROWS_PER_TIME_STEP);
		auto &steps = time_steps.emplace_back(
			function ? TimeSteps::Of(context, *function, all.min, all.max, all.has_nulls, count_max) : nullptr);
		return steps ? lbx_kernel_steps{steps->starts.data(), steps->ids.data(), steps->starts.size()}
		             : lbx_kernel_steps{};
	}

	vector<lbx_kernel_key> Keys() {
		vector<lbx_kernel_key> keys;
		for (auto &key : plan.keys) {
			auto steps = StepsOf(key.time.get(), plan.time_column);
			keys.push_back(
				{steps.count ? lbx_kernel_input{LBX_INPUT_COLUMN, LBX_VALUE_INTEGER, plan.time_column} : key.input,
			     steps});
			numbered.push_back(steps.count ? &time_steps.back()->Values() : nullptr);
		}
		return keys;
	}

	vector<lbx_kernel_expression> Expressions() {
		vector<lbx_kernel_expression> expressions;
		for (auto &own : plan.computed) {
			// Without operands there is nothing to index a memo by.
			expressions.push_back({own.kind, own.operands.data(), own.has_no_memo ? 0 : own.operands.size(),
			                       StepsOf(own.time.get(), own.time ? own.operands[0].source : 0),
			                       own.signature.empty() ? nullptr : own.signature.c_str(), own.may_fail,
			                       own.is_transient});
		}
		return expressions;
	}

	bool DeferBuild() { return DeferKernelBuild(context); }

	bool Parallel(size_t count, size_t wanted, bool (*task)(void *, size_t, size_t), void *argument) {
		return RunInParallel(context, count, wanted,
		                     [&](size_t index, size_t worker) { return task(argument, index, worker); });
	}

	bool Enter(size_t scan, size_t rows) {
		if (context.interrupted) {
			throw InterruptException();
		}
		// Each stage of a run enters each scan again, often for a few rows.
		if (are_verified[scan].load(std::memory_order_acquire)) {
			dataset->CheckMemory(groups[scan]);
		} else {
			dataset->Verify(groups[scan], plan.read);
			are_verified[scan].store(true, std::memory_order_release);
		}
		if (budget) {
			budget->Spend(rows);
		}
		return true;
	}

	bool Reserve(int64_t bytes) {
		auto &memory = BufferManager::GetBufferManager(context);
		bytes < 0 ? memory.FreeReservedMemory(-bytes) : memory.ReserveMemory(bytes);
		reserved += bytes;
		return true;
	}

	// Fills the evaluator's input, and returns what is to run on it.
	ExpressionExecutor &Prepare(Evaluator &own, const KernelPlan::Computed &computed, size_t scan, const Slice &rows,
	                            const lbx_kernel_argument *arguments) {
		own.input.Reset();
		auto &operands = computed.operands;
		bool has_paths =
			own.over_paths && documents.Read(computed.paths, groups[scan], rows, &own.input.data[operands.size()]);
		auto &program = has_paths ? *own.over_paths : own.whole;
		for (idx_t i = 0; i < operands.size(); i++) {
			if (operands[i].is_expression) {
				ReadArgument(*arguments++, rows.count, own.input.data[i]);
			} else if (program.reads[i]) {
				Decode(*dataset, groups[scan], plan.read[operands[i].source], rows, own.input.data[i]);
			}
		}
		own.input.SetCardinality(rows.count);
		return program.executor;
	}

	bool Evaluate(size_t worker, size_t expression, size_t scan, size_t start, const uint32_t *rows, size_t count,
	              const lbx_kernel_argument *arguments, void *values, bool *nulls) {
		auto &computed = plan.computed[expression];
		auto first = computed.evaluated_by.IsValid() ? computed.evaluated_by.GetIndex() : expression;
		auto &own = evaluators[worker * plan.computed.size() + first];
		if (!own) {
			own = make_uniq<Evaluator>(context, plan.computed[first]);
		}
		auto prepare = [&]() -> auto & {
			return Prepare(*own, computed, scan, {start, rows, count}, arguments);
		};
		auto integers = static_cast<int64_t *>(values);
		std::fill_n(nulls, count, false);
		if (computed.is_filter) {
			sel_t passing[LBX_BLOCK_ROWS];
			SelectionVector selection(passing);
			auto found = prepare().SelectExpression(own->input, selection);
			std::fill_n(integers, count, found == count);
			for (idx_t i = 0; found < count && i < found; i++) {
				integers[passing[i]] = true;
			}
			return true;
		}
		if (!computed.is_shared || !own->Repeats(scan, start, rows, count)) {
			own->output.Reset();
			if (computed.list_path) {
				DecodePath(*dataset, groups[scan], *computed.list_path, {start, rows, count}, own->output.data[0]);
			} else {
				prepare().Execute(own->input, own->output);
			}
		}
		auto &whole = own->output.data[0];
		auto &result = computed.field.IsValid() ? *StructVector::GetEntries(whole)[computed.field.GetIndex()] : whole;
		UnifiedVectorFormat format;
		result.ToUnifiedFormat(count, format);
		for (idx_t row = 0; !format.validity.AllValid() && row < count; row++) {
			nulls[row] = !format.validity.RowIsValid(format.sel->get_index(row));
		}
		if (computed.kind != LBX_VALUE_OPAQUE) {
			CopyKernelValues(format, SignedForm(result.GetType()), count, nulls, values);
		}
		for (idx_t row = 0; computed.bucket > 0 && row < count; row++) {
			integers[row] = BucketOf(integers[row], computed.bucket);
		}
		return true;
	}

	bool Emit(int64_t step, size_t count, const lbx_kernel_result *columns) {
		if (step == LBX_EMITS_HASHED_KEYS) {
			HashedKeys::Of(context).count += count;
			return true;
		}
		if (visit_selection) {
			visit_selection(groups[step], reinterpret_cast<const uint64_t *>(columns->values->low), count);
			return true;
		}
		if (aggregate.ordering) {
			auto rows = reinterpret_cast<const lbx_kernel_row *>(columns->values->low);
			ordered_places.resize(columns->values->high / sizeof(*rows));
			ordered_marks.resize(ordered_places.size());
			for (idx_t i = 0; i < ordered_places.size(); i++) {
				ordered_places[i] = groups[rows[i].scan] * Dimension::GROUP_PLACES + rows[i].row;
				ordered_marks[i] = rows[i].marks;
			}
			return true;
		}
		if (plan.measures.empty()) {
			found_rows[groups[step]] = ListedRows(*columns);
			return true;
		}
		// Threads take a final aggregate's groups part by part. Only a statistic has extras.
		auto has_extras = [](const Term &term) { return term.statistic.has_value(); };
		bool is_cut = aggregate.is_final && std::none_of(aggregate.terms.begin(), aggregate.terms.end(), has_extras);
		vector<lbx_kernel_result> rest(columns, columns + plan.keys.size() + plan.measures.size());
		do {
			auto own = is_cut ? MinValue<idx_t>(count, FINAL_PART_GROUPS) : count;
			auto partial = PartialOf(context, aggregate, numbered, rest.data(), own);
			for (auto &column : rest) {
				column = {column.values + own, column.nulls + own, column.extras};
			}
			count -= own;
			std::lock_guard<std::mutex> guard(lock);
			results.push_back({step < 0 ? optional_idx() : optional_idx(step), std::move(partial)});
		} while (count > 0);
		return true;
	}

	ClientContext &context;
	const EpochAggregate &aggregate;
	const KernelPlan &plan;
	const shared_ptr<Snapshot> dataset;
	const shared_ptr<ScanBudget> budget;
	const idx_t workers;
	DocumentCache documents;
	vector<unique_ptr<Evaluator>> evaluators;
	// For each scan: its row group, and its chunks.
	vector<lbx_kernel_scan> scans;
	vector<idx_t> groups;
	vector<lbx_kernel_chunk> chunks;
	vector<unique_ptr<TimeSteps>> time_steps;
	vector<Vector *> numbered;
	std::atomic<int64_t> reserved{0};
	vector<KernelResult> results;
	FoundRows found_rows;
	std::vector<std::atomic<bool>> are_verified;
	std::vector<uint32_t> ordered_places;
	std::vector<uint8_t> ordered_marks;
	SelectionVisitor visit_selection;
};

} // namespace

void CopyKernelValues(const UnifiedVectorFormat &format, PhysicalType type, idx_t count, const bool *nulls,
                      void *values) {
	switch (type) {
	case PhysicalType::BOOL:
	case PhysicalType::INT8:
		return CopyWidened<int8_t, int64_t>(format, count, values);
	case PhysicalType::INT16:
		return CopyWidened<int16_t, int64_t>(format, count, values);
	case PhysicalType::INT32:
		return CopyWidened<int32_t, int64_t>(format, count, values);
	case PhysicalType::INT128:
		return CopyWidened<hugeint_t, hugeint_t>(format, count, values);
	case PhysicalType::FLOAT:
		return CopyWidened<float, double>(format, count, values);
	case PhysicalType::VARCHAR:
		for (idx_t row = 0; row < count; row++) {
			auto &text = reinterpret_cast<const string_t *>(format.data)[format.sel->get_index(row)];
			auto address = reinterpret_cast<uint64_t>(nulls[row] ? "" : text.GetData());
			static_cast<lbx_kernel_value *>(values)[row] = {address, nulls[row] ? 0 : text.GetSize()};
		}
		return;
	default:
		return CopyWidened<int64_t, int64_t>(format, count, values);
	}
}

// This thread takes the tasks that no other has begun, so busy threads delay nothing.
bool RunInParallel(ClientContext &context, size_t count, size_t workers,
                   const std::function<bool(size_t, size_t)> &task) {
	std::atomic<size_t> next{0};
	std::atomic<bool> has_failed{false};
	BusyWorkers busy;
	auto work = [&](size_t worker) {
		busy.Begin();
		for (size_t index; !has_failed && (index = next++) < count;) {
			if (!task(index, worker)) {
				has_failed = true;
			}
		}
		busy.End();
	};
	TaskExecutor executor(context);
	for (size_t worker = 1; worker < MinValue(workers, count); worker++) {
		executor.ScheduleTask(make_uniq<WorkerTask>(executor, std::bind(work, worker)));
	}
	work(0);
	busy.Wait();
	executor.WorkOnTasks();
	return !has_failed;
}

bool DeferKernelBuild(ClientContext &context) {
	auto state = FactsState::Of(context);
	return state && state->defers_kernel_builds && (state->has_deferred_kernel_builds = true);
}

void SelectRows(ClientContext &context, const EpochAggregate &aggregate, const SelectionVisitor &visit) {
	KernelHost(context, aggregate).Select(visit);
}

lbx_kernel_chunk ChunkOf(const lbx_row_group &group, column_t index, const LogicalType &type) {
	auto &column = group.columns[index];
	auto &known = column.statistics;
	lbx_kernel_chunk chunk{column.encoding,
	                       column.width,
	                       false,
	                       column.dictionary_count,
	                       column.base,
	                       0,
	                       0,
	                       column.validity,
	                       column.data,
	                       column.dictionary_offsets,
	                       column.heap};
	if (known.null_count == group.rows) {
		chunk.encoding = LBX_ALL_NULL;
	} else if (KindOf(type) == LBX_VALUE_INTEGER) {
		auto zone = ZoneOf(group, index);
		std::tie(chunk.has_bounds, chunk.min, chunk.max) = std::tuple(true, zone.min, zone.max);
	} else if (known.kind == LBX_BOUND_DOUBLE) {
		auto bits = [](const lbx_bound &bound) { return Load<int64_t>(const_data_ptr_cast(&bound.real)); };
		std::tie(chunk.has_bounds, chunk.min, chunk.max) = std::tuple(true, bits(known.min), bits(known.max));
	}
	if (column.encoding == LBX_CONSTANT) {
		chunk.width = GetTypeIdSize(type.InternalType());
	}
	return chunk;
}

FoundRows LookUpRows(ClientContext &context, const EpochAggregate &aggregate, const vector<idx_t> &groups,
                     bool counts_rows) {
	return KernelHost(context, aggregate, counts_rows).LookUp(groups);
}

void OrderRows(ClientContext &context, const EpochAggregate &aggregate, std::vector<uint32_t> &places,
               std::vector<uint8_t> &marks) {
	KernelHost(context, aggregate).Order(places, marks);
}

vector<KernelResult> RunKernels(ClientContext &context, const EpochAggregate &aggregate,
                                const vector<const Step *> &steps, bool wants_steps, bool is_complete) {
	return KernelHost(context, aggregate).Run(steps, wants_steps, is_complete);
}

} // namespace lbx
