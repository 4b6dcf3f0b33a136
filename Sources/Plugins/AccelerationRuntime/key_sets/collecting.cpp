#include "collecting.hpp"

#include "duckdb/common/types/column/column_data_collection.hpp"
#include "duckdb/execution/operator/scan/physical_table_scan.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/parallel/meta_pipeline.hpp"
#include "duckdb/parallel/pipeline.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Sources = vector<shared_ptr<KeySource>>;

struct CollectedRows final : GlobalSinkState {
	CollectedRows(ClientContext &context, const vector<LogicalType> &types, const Sources &sources)
		: rows(context, types) {
		for (auto &source : sources) {
			sets.push_back(make_shared_ptr<JoinKeySet>(source->type, !source->needs_keys));
		}
	}

	std::mutex adding;
	// They can spill, since the estimate that called them few may be wrong.
	ColumnDataCollection rows;
	// The only strong references beside those of running scans, so no later run can find these sets.
	vector<shared_ptr<JoinKeySet>> sets;
};

struct CollectingThread final : LocalSinkState {
	CollectingThread(ClientContext &context, const vector<Bound> &keys) : executor(context, keys) {
		vector<LogicalType> types;
		for (auto &key : keys) {
			types.push_back(key->return_type);
		}
		values.Initialize(context, types);
	}

	ExpressionExecutor executor;
	DataChunk values;
};

class PhysicalKeySets final : public PhysicalOperator {
public:
	PhysicalKeySets(PhysicalPlan &plan, PhysicalOperator &join, PhysicalOperator &narrow, PhysicalOperator &reader,
	                vector<Bound> keys, Sources sources)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, join.types, join.estimated_cardinality),
		  reader(reader), keys(std::move(keys)), sources(std::move(sources)) {
		children.push_back(join);
		children.push_back(narrow);
	}

	string GetName() const override { return "KEY_SETS"; }

	// The pipeline of the narrow input is made before the join's. DuckDB lets those that come later on the probing side
	// wait for a large build side, and here that side waits for the keys.
	void BuildPipelines(Pipeline &current, MetaPipeline &meta_pipeline) override {
		op_state.reset();
		sink_state.reset();
		auto &collecting = meta_pipeline.CreateChildMetaPipeline(current, *this);
		collecting.Build(children[1]);
		children[0].get().BuildPipelines(current, meta_pipeline);
		vector<shared_ptr<Pipeline>> pipelines;
		meta_pipeline.GetPipelines(pipelines, true);
		for (auto &pipeline : pipelines) {
			if (auto source = pipeline->GetSource(); source && pipeline.get() != &current && Awaits(*source)) {
				pipeline->AddDependency(collecting.GetBasePipeline());
			}
		}
	}
	vector<const_reference<PhysicalOperator>> GetSources() const override { return children[0].get().GetSources(); }

	bool IsSink() const override { return true; }
	bool ParallelSink() const override { return true; }
	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override {
		return make_uniq<CollectedRows>(context, reader.types, sources);
	}
	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		return make_uniq<CollectingThread>(context.client, keys);
	}

	SinkResultType Sink(ExecutionContext &, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &thread = input.local_state.Cast<CollectingThread>();
		bool has_failed = false;
		try {
			thread.values.Reset();
			thread.executor.Execute(chunk, thread.values);
		} catch (const std::exception &error) {
			// The join reports it, if it ever computes that key.
			RethrowUnlessOfValue(error);
			has_failed = true;
		}
		auto &collected = input.global_state.Cast<CollectedRows>();
		std::lock_guard<std::mutex> guard(collected.adding);
		for (idx_t i = 0; i < keys.size(); i++) {
			has_failed ? collected.sets[i]->Abandon() : collected.sets[i]->Add(thread.values.data[i], chunk.size());
		}
		collected.rows.Append(chunk);
		return SinkResultType::NEED_MORE_INPUT;
	}

	SinkFinalizeType Finalize(Pipeline &, Event &, ClientContext &, OperatorSinkFinalizeInput &input) const override {
		auto &sets = input.global_state.Cast<CollectedRows>().sets;
		for (idx_t i = 0; i < sets.size(); i++) {
			sets[i]->Seal();
			sources[i]->collected = sets[i];
		}
		return SinkFinalizeType::READY;
	}

private:
	bool Awaits(const PhysicalOperator &source) const {
		auto scan = source.type == PhysicalOperatorType::TABLE_SCAN
		                ? dynamic_cast<const ScanBindData *>(source.Cast<PhysicalTableScan>().bind_data.get())
		                : nullptr;
		auto is_own = [&](const KeyTest &test) { return std::count(sources.begin(), sources.end(), test.source) > 0; };
		auto has_own = [&](const KeyCondition &tests) { return std::any_of(tests.begin(), tests.end(), is_own); };
		return scan ? std::any_of(scan->key_conditions.begin(), scan->key_conditions.end(), has_own)
		            : &source == &reader;
	}

	const PhysicalOperator &reader;
	const vector<Bound> keys;
	const Sources sources;
};

class PhysicalKeySetRows final : public PhysicalOperator {
public:
	PhysicalKeySetRows(PhysicalPlan &plan, vector<LogicalType> types, idx_t estimated_rows)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, std::move(types), estimated_rows) {}

	string GetName() const override { return "KEY_SET_ROWS"; }

	bool IsSource() const override { return true; }
	bool ParallelSource() const override { return true; }
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &) const override {
		return make_uniq<Shared>(collector->sink_state->Cast<CollectedRows>().rows);
	}
	unique_ptr<LocalSourceState> GetLocalSourceState(ExecutionContext &, GlobalSourceState &) const override {
		return make_uniq<Local>();
	}
	ProgressData GetProgress(ClientContext &, GlobalSourceState &) const override { return {0, 1}; }

	SourceResultType GetDataInternal(ExecutionContext &, DataChunk &chunk, OperatorSourceInput &input) const override {
		auto &shared = input.global_state.Cast<Shared>();
		shared.rows.Scan(shared.position, input.local_state.Cast<Local>().position, chunk);
		return chunk.size() > 0 ? SourceResultType::HAVE_MORE_OUTPUT : SourceResultType::FINISHED;
	}

	const PhysicalOperator *collector = nullptr;

private:
	struct Shared final : GlobalSourceState {
		explicit Shared(const ColumnDataCollection &rows) : rows(rows) { rows.InitializeScan(position); }
		idx_t MaxThreads() override { return 1 + rows.Count() / LBX_ROW_GROUP_ROWS; }

		const ColumnDataCollection &rows;
		ColumnDataParallelScanState position;
	};
	struct Local final : LocalSourceState {
		ColumnDataLocalScanState position;
	};
};

// Stands above the narrow input, and leaves its physical plan for the operator above the join.
struct LogicalKeySetRows final : LogicalExtensionOperator {
	vector<ColumnBinding> GetColumnBindings() override { return children[0]->GetColumnBindings(); }
	void ResolveTypes() override { types = children[0]->types; }
	string GetName() const override { return "KEY_SET_ROWS"; }

	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		planned->narrow = &planner.CreatePlan(*children[0]);
		planned->keys = std::move(expressions);
		auto &reader = planner.Make<PhysicalKeySetRows>(planned->narrow->types, estimated_cardinality);
		return *(planned->reader = &static_cast<PhysicalKeySetRows &>(reader));
	}

	struct Planned {
		PhysicalOperator *narrow = nullptr;
		PhysicalKeySetRows *reader = nullptr;
		vector<Bound> keys;
	};
	const shared_ptr<Planned> planned = make_shared_ptr<Planned>();
};

struct LogicalKeySets final : LogicalExtensionOperator {
	vector<ColumnBinding> GetColumnBindings() override { return children[0]->GetColumnBindings(); }
	void ResolveTypes() override { types = children[0]->types; }
	string GetName() const override { return "KEY_SETS"; }

	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		auto &join = planner.CreatePlan(*children[0]);
		auto &collector = planner.Make<PhysicalKeySets>(join, *planned->narrow, *planned->reader,
		                                                std::move(planned->keys), std::move(sources));
		planned->reader->collector = &collector;
		return collector;
	}

	shared_ptr<LogicalKeySetRows::Planned> planned;
	Sources sources;
};

} // namespace

void CollectKeys(LogicalPlan &join, idx_t narrow_side, vector<CollectedKey> keys, idx_t estimated_rows) {
	auto rows = make_uniq<LogicalKeySetRows>();
	auto sets = make_uniq<LogicalKeySets>();
	for (auto &[value, source] : keys) {
		rows->expressions.push_back(std::move(value));
		sets->sources.push_back(std::move(source));
	}
	std::tie(sets->planned, sets->types, rows->types) =
		std::tie(rows->planned, join->types, join->children[narrow_side]->types);
	rows->SetEstimatedCardinality(estimated_rows);
	if (join->has_estimated_cardinality) {
		sets->SetEstimatedCardinality(join->estimated_cardinality);
	}
	PutAbove(join->children[narrow_side], std::move(rows));
	PutAbove(join, std::move(sets));
}

} // namespace lbx
