// The operators are DuckDB's own and the small ones, called through their public interface. All their states are made
// for one run, so an error or a cancel leaves nothing behind for the next.
#include "direct_run.hpp"
#include "../reruns/reruns.hpp"
#include "Plugins/DuckDBScan/invariant.hpp"
#include "Plugins/DuckDBScan/scan_keys.hpp"

#include "duckdb/execution/executor.hpp"
#include "duckdb/execution/operator/aggregate/physical_hash_aggregate.hpp"
#include "duckdb/execution/operator/aggregate/physical_ungrouped_aggregate.hpp"
#include "duckdb/execution/operator/join/physical_delim_join.hpp"
#include "duckdb/parallel/event.hpp"
#include "duckdb/parallel/pipeline.hpp"
#include "duckdb/parallel/thread_context.hpp"

#include <deque>

namespace lbx::small {
using namespace duckdb;

namespace {

enum class OperatorRole { NEEDS_EXECUTOR, SOURCE, STREAMING, BLOCKING, JOIN, UNION, WITH_ITEM, KEY_SETS, CORRELATED };

// An operator is listed only if it never blocks, and its Finalize adds no event.
OperatorRole RoleOf(const PhysicalOperator &op) {
	using Type = PhysicalOperatorType;
	using Role = OperatorRole;
	static const std::map<string, Role> extensions{
		{"SMALL_HASH_AGGREGATE", Role::BLOCKING}, {"SMALL_RANKING", Role::BLOCKING}, {"SMALL_SORT", Role::STREAMING},
		{"SMALL_HASH_JOIN", Role::JOIN},          {"KEY_SETS", Role::KEY_SETS},      {"KEY_SET_ROWS", Role::SOURCE}};
	switch (op.type) {
	case Type::TABLE_SCAN:
	case Type::DUMMY_SCAN:
	case Type::EMPTY_RESULT:
	case Type::COLUMN_DATA_SCAN:
	case Type::CTE_SCAN:
	case Type::DELIM_SCAN:
		return Role::SOURCE;
	case Type::FILTER:
	case Type::PROJECTION:
	case Type::STREAMING_LIMIT:
	case Type::EXPRESSION_SCAN:
	case Type::UNNEST:
	case Type::INOUT_FUNCTION:
		return Role::STREAMING;
	case Type::TOP_N:
		return Role::BLOCKING;
	case Type::UNGROUPED_AGGREGATE:
		return op.Cast<PhysicalUngroupedAggregate>().distinct_data ? Role::NEEDS_EXECUTOR : Role::BLOCKING;
	case Type::CROSS_PRODUCT:
	case Type::NESTED_LOOP_JOIN:
	case Type::BLOCKWISE_NL_JOIN:
		return Role::JOIN;
	case Type::UNION:
		return Role::UNION;
	case Type::CTE:
		return Role::WITH_ITEM;
	case Type::LEFT_DELIM_JOIN:
	case Type::RIGHT_DELIM_JOIN: {
		// MakeDistinctKeys gives an aggregate without groupings.
		auto &correlated = op.Cast<PhysicalDelimJoin>();
		bool is_small = correlated.distinct.groupings.empty() && RoleOf(correlated.join) == Role::JOIN;
		return is_small ? Role::CORRELATED : Role::NEEDS_EXECUTOR;
	}
	case Type::EXTENSION: {
		auto found = extensions.find(op.GetName());
		return found == extensions.end() ? Role::NEEDS_EXECUTOR : found->second;
	}
	default:
		return Role::NEEDS_EXECUTOR;
	}
}

class DirectPlanner {
public:
	unique_ptr<DirectStep> Plan(PhysicalOperator &op) {
		auto step = make_uniq<DirectStep>();
		auto sink = [&](idx_t input) {
			step->sink = &op;
			step->sink_input = Plan(op.children[input]);
		};
		auto stream = [&](PhysicalOperator &through) {
			step->streaming = &through;
			step->inputs.push_back(Plan(through.children[0]));
			step->source = through.IsSource() ? &through : nullptr;
		};
		switch (RoleOf(op)) {
		case OperatorRole::NEEDS_EXECUTOR:
			needs_executor = true;
			break;
		case OperatorRole::SOURCE:
			step->source = op.type == PhysicalOperatorType::DELIM_SCAN ? outer_values.at(&op) : &op;
			break;
		case OperatorRole::STREAMING:
			stream(op);
			break;
		case OperatorRole::BLOCKING:
			sink(0);
			step->source = &op;
			break;
		case OperatorRole::JOIN:
			sink(1);
			stream(op);
			break;
		case OperatorRole::UNION:
			for (auto &branch : op.children) {
				step->inputs.push_back(Plan(branch));
			}
			break;
		case OperatorRole::WITH_ITEM:
			sink(0);
			step->inputs.push_back(Plan(op.children[1]));
			break;
		case OperatorRole::KEY_SETS:
			sink(1);
			step->inputs.push_back(Plan(op.children[0]));
			break;
		case OperatorRole::CORRELATED: {
			auto &correlated = op.Cast<PhysicalDelimJoin>();
			for (auto &reader : correlated.delim_scans) {
				outer_values[&reader.get()] = &correlated.distinct;
			}
			sink(0);
			// A right one fills its join's table itself.
			op.type == PhysicalOperatorType::RIGHT_DELIM_JOIN ? stream(correlated.join)
															  : step->inputs.push_back(Plan(correlated.join));
			break;
		}
		}
		return step;
	}

	bool needs_executor = false;

private:
	// For each reader of a correlated join's outer values, the operator that has them.
	std::map<const PhysicalOperator *, PhysicalOperator *> outer_values;
};

// What the operators' interface asks for. A connection makes it once, and nothing is ever scheduled on it.
struct IdleExecutor final : ClientContextState {
	struct IdleEvent final : Event {
		using Event::Event;
		void Schedule() override {}
	};

	explicit IdleExecutor(ClientContext &context)
		: thread(context), executor(context), pipeline(executor), event(executor) {}

	ThreadContext thread;
	Executor executor;
	Pipeline pipeline;
	IdleEvent event;
};

class DirectRunner {
public:
	// Returns whether it wants further rows.
	using Consumer = std::function<bool(DataChunk &)>;

	explicit DirectRunner(ClientContext &client)
		: client(client), idle(client.registered_state->GetOrCreate<IdleExecutor>("lbx_idle_executor", client)),
		  allowance(RowAllowance::Of(client)), context(client, idle->thread, nullptr),
		  allocator(BufferAllocator::Get(client)) {}

	// Returns whether the consumer wants further rows.
	bool Run(const DirectStep &step, const Consumer &consume) {
		bool has_output = !step.sink || FillSink(*step.sink, *step.sink_input);
		if (step.streaming && has_output && !Stream(*step.streaming, *step.inputs[0], consume)) {
			return false;
		}
		for (idx_t i = 0; !step.streaming && i < step.inputs.size(); i++) {
			if (!Run(*step.inputs[i], consume)) {
				return false;
			}
		}
		return !step.source || ReadSource(*step.source, consume);
	}

private:
	// Returns false for a join that can give no row.
	bool FillSink(PhysicalOperator &op, const DirectStep &input) {
		auto &global = *(op.sink_state = op.GetGlobalSinkState(client));
		auto local = op.GetLocalSinkState(context);
		OperatorSinkInput sink{global, *local, interrupt};
		Run(input, [&](DataChunk &rows) {
			auto result = op.Sink(context, rows, sink);
			LBX_INVARIANT(result != SinkResultType::BLOCKED, "no sink of a direct run blocks");
			return result == SinkResultType::NEED_MORE_INPUT;
		});
		OperatorSinkCombineInput combine{global, *local, interrupt};
		op.Combine(context, combine);
		op.PrepareFinalize(client, global);
		OperatorSinkFinalizeInput finalize{global, interrupt};
		global.state = op.Finalize(idle->pipeline, idle->event, client, finalize);
		return global.state == SinkFinalizeType::READY;
	}

	bool Stream(PhysicalOperator &op, const DirectStep &input, const Consumer &consume) {
		auto &global = *(op.op_state = op.GetGlobalOperatorState(client));
		auto local = op.GetOperatorState(context);
		DataChunk output;
		output.Initialize(allocator, op.types);
		bool wants_more = true;
		auto result = OperatorResultType::NEED_MORE_INPUT;
		Run(input, [&](DataChunk &rows) {
			do {
				output.Reset();
				result = op.Execute(context, rows, output, global, *local);
				LBX_INVARIANT(result != OperatorResultType::BLOCKED, "no operator of a direct run blocks");
				wants_more = Give(output, consume);
			} while (wants_more && result == OperatorResultType::HAVE_MORE_OUTPUT);
			return wants_more && result != OperatorResultType::FINISHED;
		});
		for (bool has_more = op.RequiresFinalExecute() && result != OperatorResultType::FINISHED;
		     has_more && wants_more;) {
			output.Reset();
			has_more = op.FinalExecute(context, output, global, *local) == OperatorFinalizeResultType::HAVE_MORE_OUTPUT;
			wants_more = Give(output, consume);
		}
		return wants_more;
	}

	bool ReadSource(PhysicalOperator &op, const Consumer &consume) {
		auto global = op.GetGlobalSourceState(client);
		auto local = op.GetLocalSourceState(context, *global);
		OperatorSourceInput source{*global, *local, interrupt};
		DataChunk output;
		output.Initialize(allocator, op.types);
		for (;; output.Reset()) {
			auto result = op.GetData(context, output, source);
			LBX_INVARIANT(result != SourceResultType::BLOCKED, "no source of a direct run blocks");
			if (bool wants_more = Give(output, consume); !wants_more || result == SourceResultType::FINISHED) {
				return wants_more;
			}
		}
	}

	// Each chunk passes here, so this is where a cancel or the allowance's time ends the run.
	bool Give(DataChunk &rows, const Consumer &consume) {
		allowance->OnTaskStart(client);
		if (client.interrupted) {
			throw InterruptException();
		}
		return rows.size() == 0 || consume(rows);
	}

	ClientContext &client;
	const shared_ptr<IdleExecutor> idle;
	const shared_ptr<RowAllowance> allowance;
	ExecutionContext context;
	Allocator &allocator;
	InterruptState interrupt;
};

// DuckDB's C interface casts a result of any other type to its own class.
class ChunkResult final : public QueryResult {
public:
	explicit ChunkResult(const PreparedStatementData &statement)
		: QueryResult(QueryResultType::ARROW_RESULT, statement.statement_type, {}, statement.types, statement.names,
	                  {}) {}

	// The rows may point into a snapshot, which the result outlives.
	void Append(DataChunk &rows) {
		auto copy = make_uniq<DataChunk>();
		copy->Initialize(Allocator::DefaultAllocator(), types, rows.size());
		rows.Copy(*copy);
		chunks.push_back(std::move(copy));
	}
	string ToString() override { return "the rows of a direct run"; }

private:
	unique_ptr<DataChunk> FetchInternal() override {
		if (chunks.empty()) {
			return nullptr;
		}
		auto first = std::move(chunks.front());
		chunks.pop_front();
		return first;
	}

	std::deque<unique_ptr<DataChunk>> chunks;
};

// The connection's states hold a query's snapshots and counts, and expect to hear of its start and end.
class QueryScope {
public:
	explicit QueryScope(ClientContext &context) : context(context) {
		for (auto &state : context.registered_state->States()) {
			state->QueryBegin(context);
		}
	}
	~QueryScope() {
		for (auto &state : context.registered_state->States()) {
			state->QueryEnd(context, nullptr);
		}
	}

private:
	ClientContext &context;
};

} // namespace

unique_ptr<DirectStep> PlanDirectRun(PhysicalOperator &root) {
	DirectPlanner planner;
	auto step = planner.Plan(root);
	return planner.needs_executor ? nullptr : std::move(step);
}

unique_ptr<QueryResult> RunDirectly(ClientContext &context, const DirectStep &root,
                                    const PreparedStatementData &statement) {
	QueryScope scope(context);
	TimedWork timed(context);
	auto result = make_uniq<ChunkResult>(statement);
	DirectRunner(context).Run(root, [&](DataChunk &rows) { return result->Append(rows), true; });
	return std::move(result);
}

} // namespace lbx::small
