// The table function that runs an id plan. All its columns are computed as it starts, so that an error comes before the
// first row, while the statement can still be tried without acceleration.
#include "run.hpp"

#include "duckdb/parallel/task_notifier.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

constexpr idx_t RESULT_ROWS_PER_THREAD = 1 << 17;

struct IdSourceData final : TableFunctionData {
	explicit IdSourceData(shared_ptr<const IdPlan> plan) : plan(std::move(plan)) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<IdSourceData>(plan); }
	bool Equals(const FunctionData &other) const override { return plan == other.Cast<IdSourceData>().plan; }
	const shared_ptr<const IdPlan> plan;
};

// The optimizer copies plans in their serialized form, which has only the digest.
struct PlansByDigest final : ClientContextState {
	static PlansByDigest &Of(ClientContext &context) {
		return *context.registered_state->GetOrCreate<PlansByDigest>("lbx_id_plans");
	}
	std::map<string, weak_ptr<const IdPlan>> plans;
};

struct IdSourceState final : GlobalTableFunctionState {
	IdSourceState(ClientContext &context, const IdPlan &plan, const vector<column_t> &wanted) : memory(context) {
		Run run(context, plan);
		count = run.RowsOf(*plan.root).count;
		for (auto index : wanted) {
			run.NoteValues(*plan.outputs[index], "it is in the result");
			memory.Add(columns.emplace_back(run.ValuesOf(*plan.outputs[index]))->Bytes());
		}
		// With those of its scans' filters, and of its derived relations.
		auto hashed_keys = run.hashed_keys + HashedKeys::Of(context).count.exchange(0);
		// Each could tell of rows that a policy hides.
		if (!plan.is_restricted) {
			report["Hashed Keys"] = std::to_string(hashed_keys);
			report["Shared Parts"] = std::to_string(run.shared_parts);
			report["Keys as Values"] = StringUtil::Join(vector<string>(run.notes.begin(), run.notes.end()), "\n");
		}
	}

	idx_t MaxThreads() const override { return 1 + count / RESULT_ROWS_PER_THREAD; }

	Reservation memory;
	idx_t count;
	vector<ValuesPtr> columns;
	InsertionOrderPreservingMap<string> report;
	std::atomic<idx_t> next{0};
};

struct IdSourceThread final : LocalTableFunctionState {
	idx_t batch = 0;
};

// The rows are copied, since a vector may outlive the arrays.
void ReadIdSource(ClientContext &, TableFunctionInput &input, DataChunk &output) {
	auto &state = input.global_state->Cast<IdSourceState>();
	auto start = (input.local_state->Cast<IdSourceThread>().batch = state.next++) * STANDARD_VECTOR_SIZE;
	if (start >= state.count) {
		return;
	}
	auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, state.count - start);
	for (idx_t i = 0; i < state.columns.size(); i++) {
		Vector shown(state.columns[i]->type, nullptr);
		state.columns[i]->Show(start, count, shown);
		VectorOperations::Copy(shown, output.data[i], count, 0, 0);
	}
	output.SetCardinality(count);
}

} // namespace

TableFunction IdSourceFunction() {
	auto function = SourceFunction("lbx_id_plan");
	function.function = ReadIdSource;
	function.init_global = [](ClientContext &context,
	                          TableFunctionInitInput &input) -> unique_ptr<GlobalTableFunctionState> {
		// A statement's cost is that of its tasks.
		TaskNotifier timed(&context);
		return make_uniq<IdSourceState>(context, *input.bind_data->Cast<IdSourceData>().plan, input.column_ids);
	};
	function.init_local = [](auto &, auto &, auto *) -> unique_ptr<LocalTableFunctionState> {
		return make_uniq<IdSourceThread>();
	};
	function.get_partition_data = [](ClientContext &, TableFunctionGetPartitionInput &input) {
		return OperatorPartitionData(input.local_state->Cast<IdSourceThread>().batch);
	};
	function.projection_pushdown = true;
	function.cardinality = [](ClientContext &, const FunctionData *data) {
		return make_uniq<NodeStatistics>(idx_t(data->Cast<IdSourceData>().plan->root->rows));
	};
	function.to_string = [](TableFunctionToStringInput &input) {
		InsertionOrderPreservingMap<string> result;
		result["Function"] = "lbx_id_plan";
		result["Operators"] = input.bind_data->Cast<IdSourceData>().plan->description;
		return result;
	};
	function.dynamic_to_string = [](TableFunctionDynamicToStringInput &input) {
		return input.global_state->Cast<IdSourceState>().report;
	};
	function.serialize = [](Serializer &serializer, const optional_ptr<FunctionData> data, const TableFunction &) {
		serializer.WriteProperty(100, "digest", data->Cast<IdSourceData>().plan->digest.Text());
	};
	function.deserialize = [](Deserializer &deserializer, TableFunction &) -> unique_ptr<FunctionData> {
		auto digest = deserializer.ReadProperty<string>(100, "digest");
		auto plan = PlansByDigest::Of(deserializer.Get<ClientContext &>()).plans[digest].lock();
		return plan ? make_uniq<IdSourceData>(std::move(plan))
		            : throw NotImplementedException("an id plan stays on the connection that has made it");
	};
	return function;
}

bool IsIdSource(const LogicalOperator &op) {
	return op.type == LogicalOperatorType::LOGICAL_GET &&
	       dynamic_cast<const IdSourceData *>(op.Cast<LogicalGet>().bind_data.get());
}

LogicalPlan MakeIdSource(ClientContext &context, const shared_ptr<const IdPlan> &plan, idx_t table) {
	auto &known = PlansByDigest::Of(context).plans;
	for (auto own = known.begin(); own != known.end();) {
		own = own->second.expired() ? known.erase(own) : std::next(own);
	}
	known[plan->digest.Text()] = plan;
	vector<LogicalType> types;
	vector<string> names;
	for (auto output : plan->outputs) {
		types.push_back(output->type);
		names.push_back("column_" + std::to_string(names.size()));
	}
	auto get = make_uniq<LogicalGet>(table, IdSourceFunction(), make_uniq<IdSourceData>(plan), types, std::move(names));
	for (idx_t i = 0; i < types.size(); i++) {
		get->AddColumnId(i);
	}
	return std::move(get);
}

} // namespace lbx::ids
