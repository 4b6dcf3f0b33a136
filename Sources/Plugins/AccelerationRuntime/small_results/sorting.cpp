// A sort inside a one-threaded pipeline: it keeps the rows that pass, and gives them out in order when its input has
// ended.
#include "logical_sort.hpp"

#include "duckdb/execution/expression_executor.hpp"
#include "duckdb/storage/buffer_manager.hpp"

#include <numeric>

namespace lbx::small {
using namespace duckdb;

namespace {

struct SortedRows final : OperatorState {
	explicit SortedRows(ClientContext &context) : key_executor(context) {}

	ExpressionExecutor key_executor;
	// Of one input chunk.
	DataChunk keys, encoded;
	// Of all: the columns that are given out, and last the keys as bytes that compare as the rows do.
	DataChunk rows;
	// Null until the input has ended. Row numbers from `next` up to `end` are still to be given out.
	unique_ptr<SelectionVector> order;
	idx_t next = 0, end = 0;
};

class PhysicalSort final : public PhysicalOperator {
public:
	PhysicalSort(PhysicalPlan &plan, LogicalOperator &logical, SortOptions options)
		: PhysicalOperator(plan, PhysicalOperatorType::EXTENSION, logical.types, logical.estimated_cardinality),
		  keys(std::move(logical.expressions)), options(std::move(options)), row_types(types) {
		row_types.push_back(LogicalType::BLOB);
	}

	string GetName() const override { return "SMALL_SORT"; }
	InsertionOrderPreservingMap<string> ParamsToString() const override {
		InsertionOrderPreservingMap<string> result;
		if (options.limit != NumericLimits<idx_t>::Maximum()) {
			result["Top"] = std::to_string(options.limit);
		}
		result["Order By"] = Lines(keys, 0, keys.size());
		return result;
	}

	OrderPreservationType OperatorOrder() const override { return OrderPreservationType::FIXED_ORDER; }
	bool RequiresFinalExecute() const override { return true; }
	unique_ptr<OperatorState> GetOperatorState(ExecutionContext &context) const override {
		auto state = make_uniq<SortedRows>(context.client);
		vector<LogicalType> key_types;
		for (auto &key : keys) {
			state->key_executor.AddExpression(*key);
			key_types.push_back(key->return_type);
		}
		state->keys.Initialize(context.client, key_types);
		state->encoded.Initialize(context.client, {LogicalType::BLOB});
		state->rows.Initialize(BufferAllocator::Get(context.client), row_types);
		return std::move(state);
	}

	OperatorResultType Execute(ExecutionContext &, DataChunk &input, DataChunk &, GlobalOperatorState &,
	                           OperatorState &own) const override {
		auto &state = own.Cast<SortedRows>();
		state.keys.Reset();
		state.encoded.Reset();
		state.key_executor.Execute(input, state.keys);
		CreateSortKeyHelpers::CreateSortKey(state.keys, options.modifiers, state.encoded.data[0]);
		DataChunk added;
		added.InitializeEmpty(row_types);
		for (idx_t i = 0; i < options.columns.size(); i++) {
			added.data[i].Reference(input.data[options.columns[i]]);
		}
		added.data.back().Reference(state.encoded.data[0]);
		added.SetCardinality(input);
		state.rows.Append(added, true);
		return OperatorResultType::NEED_MORE_INPUT;
	}

	OperatorFinalizeResultType FinalExecute(ExecutionContext &, DataChunk &chunk, GlobalOperatorState &,
	                                        OperatorState &own) const override {
		auto &state = own.Cast<SortedRows>();
		if (!state.order) {
			Sort(state);
		}
		auto count = MinValue<idx_t>(state.end - state.next, STANDARD_VECTOR_SIZE);
		SelectionVector selection(state.order->data() + state.next);
		for (idx_t i = 0; i < types.size() && count > 0; i++) {
			VectorOperations::Copy(state.rows.data[i], chunk.data[i], selection, count, 0, 0);
		}
		chunk.SetCardinality(count);
		state.next += count;
		return state.next < state.end ? OperatorFinalizeResultType::HAVE_MORE_OUTPUT
		                              : OperatorFinalizeResultType::FINISHED;
	}

private:
	void Sort(SortedRows &state) const {
		auto count = state.rows.size();
		state.next = MinValue(options.offset, count);
		state.end = state.next + MinValue(options.limit, count - state.next);
		state.order = make_uniq<SelectionVector>(count + 1);
		auto numbers = state.order->data();
		auto encoded = FlatVector::GetData<string_t>(state.rows.data.back());
		auto precedes = [&](sel_t a, sel_t b) { return encoded[a] < encoded[b]; };
		std::iota(numbers, numbers + count, 0);
		std::nth_element(numbers, numbers + state.end, numbers + count, precedes);
		std::sort(numbers, numbers + state.end, precedes);
	}

	const vector<unique_ptr<Expression>> keys;
	const SortOptions options;
	vector<LogicalType> row_types;
};

} // namespace

Plan MakeSort(LogicalOperator &sort, vector<BoundOrderByNode> orders, idx_t limit, idx_t offset) {
	return make_uniq<LogicalSort<PhysicalSort>>(sort, std::move(orders), SortOptions{0, limit, offset});
}

} // namespace lbx::small
