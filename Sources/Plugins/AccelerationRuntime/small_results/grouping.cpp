// One hash table that starts with room for a vector's groups. Threads compute their inputs alone, and add them under a
// lock.
#include "small_results.hpp"

#include "duckdb/execution/aggregate_hashtable.hpp"
#include "duckdb/execution/physical_plan_generator.hpp"
#include "duckdb/planner/expression/bound_aggregate_expression.hpp"

namespace lbx::small {
using namespace duckdb;

namespace {

void InitializeUnlessEmpty(DataChunk &chunk, ClientContext &context, const vector<LogicalType> &types) {
	if (!types.empty()) {
		chunk.Initialize(context, types);
	}
}

struct Groups final : GlobalSinkState {
	std::mutex adding;
	// Null until a row has come.
	unique_ptr<GroupedAggregateHashTable> table;
};

struct GroupingThread final : LocalSinkState {
	explicit GroupingThread(ClientContext &context) : key_executor(context), argument_executor(context) {}

	ExpressionExecutor key_executor, argument_executor;
	DataChunk keys, arguments;
};

struct GroupScan final : GlobalSourceState {
	AggregateHTScanState position;
	DataChunk keys, values;
};

class PhysicalGrouping final : public PhysicalOperator {
public:
	// `expressions` are the keys, and then the aggregates.
	PhysicalGrouping(PhysicalPlan &plan, LogicalOperator &logical, idx_t key_count)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, logical.types, logical.estimated_cardinality),
		  expressions(std::move(logical.expressions)), key_types(types.begin(), types.begin() + key_count),
		  value_types(types.begin() + key_count, types.end()) {
		for (idx_t i = key_count; i < expressions.size(); i++) {
			calls.push_back(&expressions[i]->Cast<BoundAggregateExpression>());
			for (auto &argument : calls.back()->children) {
				argument_types.push_back(argument->return_type);
			}
		}
	}

	string GetName() const override { return "SMALL_HASH_AGGREGATE"; }
	InsertionOrderPreservingMap<string> ParamsToString() const override {
		InsertionOrderPreservingMap<string> result;
		result["Groups"] = Lines(expressions, 0, key_types.size());
		result["Aggregates"] = Lines(expressions, key_types.size(), expressions.size());
		SetEstimatedCardinality(result, estimated_cardinality);
		return result;
	}

	bool IsSink() const override { return true; }
	bool ParallelSink() const override { return true; }
	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &) const override { return make_uniq<Groups>(); }
	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		auto thread = make_uniq<GroupingThread>(context.client);
		for (idx_t i = 0; i < key_types.size(); i++) {
			thread->key_executor.AddExpression(*expressions[i]);
		}
		for (auto call : calls) {
			for (auto &argument : call->children) {
				thread->argument_executor.AddExpression(*argument);
			}
		}
		thread->keys.Initialize(context.client, key_types);
		InitializeUnlessEmpty(thread->arguments, context.client, argument_types);
		return std::move(thread);
	}

	SinkResultType Sink(ExecutionContext &context, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &thread = input.local_state.Cast<GroupingThread>();
		thread.keys.Reset();
		thread.key_executor.Execute(chunk, thread.keys);
		if (!argument_types.empty()) {
			thread.arguments.Reset();
			thread.argument_executor.Execute(chunk, thread.arguments);
		}
		thread.arguments.SetCardinality(chunk.size());
		auto &groups = input.global_state.Cast<Groups>();
		std::lock_guard<std::mutex> guard(groups.adding);
		if (!groups.table) {
			groups.table = make_uniq<GroupedAggregateHashTable>(context.client, BufferAllocator::Get(context.client),
			                                                    key_types, argument_types, calls, INITIAL_CAPACITY);
		}
		groups.table->AddChunk(thread.keys, thread.arguments, AggregateType::NON_DISTINCT);
		return SinkResultType::NEED_MORE_INPUT;
	}

	// Not a parallel source: the sort above it relies on that.
	bool IsSource() const override { return true; }
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &) const override {
		return make_uniq<GroupScan>();
	}
	ProgressData GetProgress(ClientContext &, GlobalSourceState &) const override { return {0, 1}; }

	SourceResultType GetDataInternal(ExecutionContext &context, DataChunk &chunk,
	                                 OperatorSourceInput &input) const override {
		auto &groups = sink_state->Cast<Groups>();
		// Reading changes the table's scratch memory, and a correlated join's keys have several readers.
		std::lock_guard<std::mutex> guard(groups.adding);
		auto &table = groups.table;
		auto &scan = input.global_state.Cast<GroupScan>();
		if (table && scan.keys.ColumnCount() == 0) {
			table->InitializeScan(scan.position);
			scan.keys.Initialize(context.client, key_types);
			InitializeUnlessEmpty(scan.values, context.client, value_types);
		}
		if (!table || !table->Scan(scan.position, scan.keys, scan.values)) {
			return SourceResultType::FINISHED;
		}
		for (idx_t i = 0; i < types.size(); i++) {
			chunk.data[i].Reference(i < key_types.size() ? scan.keys.data[i] : scan.values.data[i - key_types.size()]);
		}
		chunk.SetCardinality(scan.keys);
		return SourceResultType::HAVE_MORE_OUTPUT;
	}

private:
	static constexpr idx_t INITIAL_CAPACITY = 2 * STANDARD_VECTOR_SIZE;

	const vector<unique_ptr<Expression>> expressions;
	const vector<LogicalType> key_types, value_types;
	vector<LogicalType> argument_types;
	vector<BoundAggregateExpression *> calls;
};

// DuckDB's correlated joins take no other class than its own aggregate. So this is one without groupings, which hands
// all work on.
class PhysicalDistinctKeys final : public PhysicalHashAggregate {
public:
	PhysicalDistinctKeys(PhysicalPlan &plan, ClientContext &context, vector<unique_ptr<Expression>> keys,
	                     PhysicalOperator &grouping)
		: PhysicalHashAggregate(plan, context, grouping.types, {}, std::move(keys), grouping.estimated_cardinality),
		  grouping(grouping) {
		groupings.clear();
	}

	vector<const_reference<PhysicalOperator>> GetChildren() const override { return {grouping}; }

	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override {
		grouping.sink_state = grouping.GetGlobalSinkState(context);
		return PhysicalHashAggregate::GetGlobalSinkState(context);
	}
	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		return grouping.GetLocalSinkState(context);
	}
	SinkResultType Sink(ExecutionContext &context, DataChunk &chunk, OperatorSinkInput &input) const override {
		OperatorSinkInput own{*grouping.sink_state, input.local_state, input.interrupt_state};
		return grouping.Sink(context, chunk, own);
	}
	SinkCombineResultType Combine(ExecutionContext &, OperatorSinkCombineInput &) const override {
		return SinkCombineResultType::FINISHED;
	}
	SinkFinalizeType Finalize(Pipeline &, Event &, ClientContext &, OperatorSinkFinalizeInput &) const override {
		return SinkFinalizeType::READY;
	}

	bool ParallelSource() const override { return false; }
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &context) const override {
		return grouping.GetGlobalSourceState(context);
	}
	unique_ptr<LocalSourceState> GetLocalSourceState(ExecutionContext &context,
	                                                 GlobalSourceState &scan) const override {
		return grouping.GetLocalSourceState(context, scan);
	}
	ProgressData GetProgress(ClientContext &context, GlobalSourceState &scan) const override {
		return grouping.GetProgress(context, scan);
	}
	SourceResultType GetDataInternal(ExecutionContext &context, DataChunk &chunk,
	                                 OperatorSourceInput &input) const override {
		return grouping.GetData(context, chunk, input);
	}

private:
	PhysicalOperator &grouping;
};

class LogicalGrouping final : public LogicalExtensionOperator {
public:
	explicit LogicalGrouping(LogicalAggregate &aggregate)
		: bindings(aggregate.GetColumnBindings()), key_count(aggregate.groups.size()) {
		expressions = std::move(aggregate.groups);
		std::move(aggregate.expressions.begin(), aggregate.expressions.end(), std::back_inserter(expressions));
		children = std::move(aggregate.children);
		SetEstimatedCardinality(aggregate.estimated_cardinality);
	}

	vector<ColumnBinding> GetColumnBindings() override { return bindings; }
	PhysicalOperator &CreatePlan(ClientContext &, PhysicalPlanGenerator &planner) override {
		auto &input = planner.CreatePlan(*children[0]);
		auto &grouping = planner.Make<PhysicalGrouping>(*this, key_count);
		grouping.children.push_back(input);
		return grouping;
	}

private:
	void ResolveTypes() override {
		for (auto &expression : expressions) {
			types.push_back(expression->return_type);
		}
	}

	const vector<ColumnBinding> bindings;
	const idx_t key_count;
};

} // namespace

Plan MakeGrouping(LogicalAggregate &aggregate) {
	return make_uniq<LogicalGrouping>(aggregate);
}

PhysicalOperator &MakeDistinctKeys(ClientContext &context, PhysicalPlanGenerator &planner,
                                   const PhysicalHashAggregate &distinct) {
	LogicalDummyScan result(0);
	result.types = distinct.types;
	vector<unique_ptr<Expression>> keys;
	for (auto &key : distinct.grouped_aggregate_data.groups) {
		result.expressions.push_back(key->Copy());
		keys.push_back(key->Copy());
	}
	result.estimated_cardinality = distinct.estimated_cardinality;
	auto &grouping = planner.Make<PhysicalGrouping>(result, keys.size());
	return planner.Make<PhysicalDistinctKeys>(context, std::move(keys), grouping);
}

} // namespace lbx::small
