// Anywhere in a plan: a sort, or a window of row_number, rank and dense_rank. It keeps all rows in one growing chunk,
// and gives them out in order from one thread.
#include "logical_sort.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/planner/expression/bound_window_expression.hpp"

#include <numeric>

namespace lbx::small {
using namespace duckdb;

namespace {

struct RankedRows final : GlobalSinkState {
	// The sort keys of the partition, and those of the partition and the order together.
	const string_t *Partitions() { return FlatVector::GetData<string_t>(rows.data.end()[-2]); }
	const string_t *Keys() { return FlatVector::GetData<string_t>(rows.data.back()); }

	std::mutex adding;
	DataChunk rows;
	std::vector<sel_t> order;
};

struct RankingThread final : LocalSinkState {
	RankingThread(ClientContext &context, const vector<unique_ptr<Expression>> &expressions)
		: executor(context, expressions) {}

	ExpressionExecutor executor;
	DataChunk keys;
};

struct RankScan final : GlobalSourceState {
	idx_t next = 0;
	int64_t number = 0, rank = 0, dense_rank = 0;
};

class PhysicalRanking final : public PhysicalOperator {
public:
	PhysicalRanking(PhysicalPlan &plan, LogicalOperator &logical, SortOptions given)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, logical.types, logical.estimated_cardinality),
		  keys(std::move(logical.expressions)), options(std::move(given)),
		  row_types(types.begin(), types.begin() + options.columns.size()) {
		row_types.insert(row_types.end(), 2, LogicalType::BLOB);
		for (auto &key : keys) {
			key_types.push_back(key->return_type);
		}
	}

	string GetName() const override { return "SMALL_RANKING"; }

	bool IsSink() const override { return true; }
	bool ParallelSink() const override { return true; }
	unique_ptr<GlobalSinkState> GetGlobalSinkState(ClientContext &context) const override {
		auto state = make_uniq<RankedRows>();
		state->rows.Initialize(BufferAllocator::Get(context), row_types);
		return std::move(state);
	}
	unique_ptr<LocalSinkState> GetLocalSinkState(ExecutionContext &context) const override {
		auto thread = make_uniq<RankingThread>(context.client, keys);
		thread->keys.Initialize(context.client, key_types);
		return std::move(thread);
	}

	SinkResultType Sink(ExecutionContext &, DataChunk &chunk, OperatorSinkInput &input) const override {
		auto &thread = input.local_state.Cast<RankingThread>();
		thread.keys.Reset();
		thread.executor.Execute(chunk, thread.keys);
		DataChunk added;
		added.InitializeEmpty(row_types);
		for (idx_t i = 0; i < options.columns.size(); i++) {
			added.data[i].Reference(chunk.data[options.columns[i]]);
		}
		added.data.end()[-2].Reference(Encode(thread.keys, options.partition_count));
		added.data.back().Reference(Encode(thread.keys, keys.size()));
		added.SetCardinality(chunk);
		auto &all = input.global_state.Cast<RankedRows>();
		std::lock_guard<std::mutex> guard(all.adding);
		all.rows.Append(added, true);
		return SinkResultType::NEED_MORE_INPUT;
	}

	SinkFinalizeType Finalize(Pipeline &, Event &, ClientContext &, OperatorSinkFinalizeInput &input) const override {
		auto &all = input.global_state.Cast<RankedRows>();
		all.order.resize(all.rows.size());
		std::iota(all.order.begin(), all.order.end(), 0);
		std::stable_sort(all.order.begin(), all.order.end(),
		                 [encoded = all.Keys()](sel_t a, sel_t b) { return encoded[a] < encoded[b]; });
		return SinkFinalizeType::READY;
	}

	bool IsSource() const override { return true; }
	OrderPreservationType SourceOrder() const override { return OrderPreservationType::FIXED_ORDER; }
	unique_ptr<GlobalSourceState> GetGlobalSourceState(ClientContext &) const override { return make_uniq<RankScan>(); }
	ProgressData GetProgress(ClientContext &, GlobalSourceState &) const override { return {0, 1}; }

	SourceResultType GetDataInternal(ExecutionContext &, DataChunk &chunk, OperatorSourceInput &input) const override {
		auto &all = sink_state->Cast<RankedRows>();
		auto &scan = input.global_state.Cast<RankScan>();
		auto count = MinValue<idx_t>(all.order.size() - scan.next, STANDARD_VECTOR_SIZE);
		SelectionVector selection(all.order.data() + scan.next);
		for (idx_t i = 0; i < options.columns.size() && count > 0; i++) {
			VectorOperations::Copy(all.rows.data[i], chunk.data[i], selection, count, 0, 0);
		}
		for (idx_t row = 0; row < count && !options.ranks.empty(); row++) {
			Advance(all, scan.next + row, scan);
			for (idx_t i = 0; i < options.ranks.size(); i++) {
				FlatVector::GetData<int64_t>(chunk.data[options.columns.size() + i])[row] =
					options.ranks[i] == ExpressionType::WINDOW_ROW_NUMBER ? scan.number
					: options.ranks[i] == ExpressionType::WINDOW_RANK     ? scan.rank
																		  : scan.dense_rank;
			}
		}
		scan.next += count;
		chunk.SetCardinality(count);
		return count > 0 ? SourceResultType::HAVE_MORE_OUTPUT : SourceResultType::FINISHED;
	}

private:
	// Bytes that compare as the first so many keys do.
	Vector Encode(DataChunk &all, idx_t count) const {
		if (count == 0) {
			return Vector(Value::BLOB(""));
		}
		DataChunk first;
		first.InitializeEmpty(vector<LogicalType>(key_types.begin(), key_types.begin() + count));
		for (idx_t i = 0; i < count; i++) {
			first.data[i].Reference(all.data[i]);
		}
		first.SetCardinality(all);
		Vector encoded(LogicalType::BLOB);
		vector<OrderModifiers> modifiers(options.modifiers.begin(), options.modifiers.begin() + count);
		CreateSortKeyHelpers::CreateSortKey(first, modifiers, encoded);
		return encoded;
	}

	static void Advance(RankedRows &all, idx_t position, RankScan &scan) {
		auto row = all.order[position], before = all.order[position - (position > 0)];
		if (position == 0 || all.Partitions()[row] != all.Partitions()[before]) {
			scan.number = scan.dense_rank = 0;
		}
		if (++scan.number == 1 || all.Keys()[row] != all.Keys()[before]) {
			scan.rank = scan.number;
			scan.dense_rank++;
		}
	}

	const vector<unique_ptr<Expression>> keys;
	const SortOptions options;
	vector<LogicalType> row_types, key_types;
};

// Equal floats, intervals and nested values need not have one sort key.
bool HasOneKeyForEachValue(const Expression &key) {
	auto type = key.return_type.InternalType();
	return TypeIsInteger(type) || type == PhysicalType::BOOL || type == PhysicalType::VARCHAR;
}

bool IsRank(const BoundWindowExpression &call) {
	auto kind = call.GetExpressionType();
	auto has_one_key = [](auto &order) { return HasOneKeyForEachValue(*order.expression); };
	return (kind == ExpressionType::WINDOW_ROW_NUMBER || kind == ExpressionType::WINDOW_RANK ||
	        kind == ExpressionType::WINDOW_RANK_DENSE) &&
	       call.return_type == LogicalType::BIGINT && call.arg_orders.empty() && !call.orders.empty() &&
	       std::all_of(call.orders.begin(), call.orders.end(), has_one_key) &&
	       std::all_of(call.partitions.begin(), call.partitions.end(),
	                   [](auto &key) { return HasOneKeyForEachValue(*key); });
}

} // namespace

Plan MakeRanking(LogicalOperator &op) {
	if (op.type == LogicalOperatorType::LOGICAL_ORDER_BY) {
		return make_uniq<LogicalSort<PhysicalRanking>>(op, std::move(op.Cast<LogicalOrder>().orders), SortOptions());
	} else if (op.type != LogicalOperatorType::LOGICAL_WINDOW) {
		return nullptr;
	}
	auto &first = op.expressions[0]->Cast<BoundWindowExpression>();
	SortOptions options{first.partitions.size()};
	for (auto &expression : op.expressions) {
		auto &call = expression->Cast<BoundWindowExpression>();
		if (!IsRank(call) || !call.KeysAreCompatible(first)) {
			return nullptr;
		}
		options.ranks.push_back(call.GetExpressionType());
	}
	vector<BoundOrderByNode> orders;
	for (auto &key : first.partitions) {
		orders.emplace_back(OrderType::ASCENDING, OrderByNullType::NULLS_LAST, std::move(key));
	}
	std::move(first.orders.begin(), first.orders.end(), std::back_inserter(orders));
	return make_uniq<LogicalSort<PhysicalRanking>>(op, std::move(orders), std::move(options));
}

} // namespace lbx::small
