// An aggregate with a destructor keeps memory on the heap: the values of a quantile, the map of mode, the text of max.
// Each of its callbacks runs in a HeapScope, and the statement has one account for them all.
#include "heap.hpp"

#include "duckdb/main/client_context_state.hpp"
#include "duckdb/planner/expression/bound_aggregate_expression.hpp"
#include "duckdb/planner/expression/bound_window_expression.hpp"
#include "duckdb/planner/operator/logical_aggregate.hpp"

namespace lbx::states {

using namespace duckdb;

namespace {

struct StatementHeap final : ClientContextState {
	StatementHeap(ClientContext &context, MemoryLimit &limit) : account(context, limit) {}

	// The states that are left go with lbx_prepared_settle. What their calls have allocated for results is forgotten.
	void QueryEnd() override {
		account.Clear();
		array_bytes_max = 0;
	}

	HeapAccount account;
	std::atomic<idx_t> array_bytes_max{0};
};

struct CountedData final : FunctionData {
	CountedData(const AggregateFunction &function, unique_ptr<FunctionData> own, shared_ptr<StatementHeap> heap)
		: function(function), own(std::move(own)), heap(std::move(heap)) {}

	unique_ptr<FunctionData> Copy() const override {
		return make_uniq<CountedData>(function, own ? own->Copy() : nullptr, heap);
	}

	bool Equals(const FunctionData &other) const override {
		auto counted = dynamic_cast<const CountedData *>(&other);
		return counted && function == counted->function && FunctionData::Equals(own.get(), counted->own.get());
	}

	const AggregateFunction function;
	const unique_ptr<FunctionData> own;
	const shared_ptr<StatementHeap> heap;
};

const CountedData &DataOf(AggregateInputData &input) {
	return input.bind_data->Cast<CountedData>();
}

// `call` gets the aggregate's own function and input.
template <class Call>
void Counting(AggregateInputData &input, const Call &call, HeapScope::Mode mode = HeapScope::Mode::REFUSING) {
	auto &data = DataOf(input);
	AggregateInputData own(data.own.get(), input.allocator, input.combine_type);
	{
		HeapScope scope(data.heap->account, mode);
		call(data.function, own);
		if (scope.LargestArrayBytes() > data.heap->array_bytes_max) {
			data.heap->array_bytes_max = scope.LargestArrayBytes();
		}
	}
	if (mode == HeapScope::Mode::REFUSING) {
		data.heap->account.Reserve();
	}
}

// `new[]` is not refused, and max() makes one for each group. So a call gets as many rows as take this much at worst.
constexpr idx_t CALL_BYTES_MAX = 8 << 20;

idx_t RowsPerCall(const CountedData &data, idx_t value_bytes = 0) {
	return MaxValue<idx_t>(CALL_BYTES_MAX / std::max<idx_t>({value_bytes, data.heap->array_bytes_max, 1}), 1);
}

// What a state may copy for one row, as far as that is known before the first call.
idx_t LargestValueBytes(const CountedData &data, Vector &values, idx_t count) {
	auto &name = data.function.name;
	if (name == "bitstring_agg") {
		return data.heap->array_bytes_max > 0 ? 0 : CALL_BYTES_MAX;
	}
	if (name != "min" && name != "max" && name != "last" && !StringUtil::StartsWith(name, "bit_")) {
		return 0;
	}
	if (values.GetType().InternalType() != PhysicalType::VARCHAR) {
		// The key of a constant list is made once, and copied for each group.
		return values.GetType().IsNested() && values.GetVectorType() == VectorType::CONSTANT_VECTOR ? CALL_BYTES_MAX
		                                                                                            : 0;
	}
	UnifiedVectorFormat format;
	values.ToUnifiedFormat(count, format);
	auto texts = UnifiedVectorFormat::GetData<string_t>(format);
	idx_t largest = 0;
	for (idx_t row = 0; row < count; row++) {
		auto place = format.sel->get_index(row);
		largest = MaxValue<idx_t>(largest, format.validity.RowIsValid(place) ? texts[place].GetSize() : 0);
	}
	return largest;
}

void Update(Vector inputs[], AggregateInputData &input, idx_t input_count, Vector &states, idx_t count) {
	auto &data = DataOf(input);
	auto rows = RowsPerCall(data, input_count > 0 ? LargestValueBytes(data, inputs[0], count) : 0);
	if (rows >= count) {
		return Counting(input, [&](auto &own, auto &with) { own.update(inputs, with, input_count, states, count); });
	}
	for (idx_t begin = 0, end = 0; begin < count; begin = end) {
		end = MinValue(begin + rows, count);
		vector<Vector> parts;
		for (idx_t i = 0; i < input_count; i++) {
			parts.emplace_back(inputs[i], begin, end);
		}
		Vector targets(states, begin, end);
		Counting(input,
		         [&](auto &own, auto &with) { own.update(parts.data(), with, input_count, targets, end - begin); });
	}
}

void UpdateOne(Vector inputs[], AggregateInputData &input, idx_t input_count, data_ptr_t state, idx_t count) {
	Counting(input, [&](auto &own, auto &with) { own.simple_update(inputs, with, input_count, state, count); });
}

void Combine(Vector &sources, Vector &targets, AggregateInputData &input, idx_t count) {
	auto rows = RowsPerCall(DataOf(input));
	if (rows >= count) {
		return Counting(input, [&](auto &own, auto &with) { own.combine(sources, targets, with, count); });
	}
	for (idx_t begin = 0, end = 0; begin < count; begin = end) {
		end = MinValue(begin + rows, count);
		Vector from(sources, begin, end), to(targets, begin, end);
		Counting(input, [&](auto &own, auto &with) { own.combine(from, to, with, end - begin); });
	}
}

// What it allocates is temporary or belongs to the result, so it has an account of its own.
void Finalize(Vector &states, AggregateInputData &input, Vector &result, idx_t count, idx_t offset) {
	auto &data = DataOf(input);
	AggregateInputData own(data.own.get(), input.allocator, input.combine_type);
	HeapAccount account(data.heap->account.context, data.heap->account.limit);
	HeapScope scope(account);
	data.function.finalize(states, own, result, count, offset);
}

void Destroy(Vector &states, AggregateInputData &input, idx_t count) {
	Counting(
		input, [&](auto &own, auto &with) { own.destructor(states, with, count); }, HeapScope::Mode::COUNTING);
}

void BeginWindow(AggregateInputData &input, const WindowPartitionInput &partition, data_ptr_t shared) {
	Counting(input, [&](auto &own, auto &with) { own.window_init(with, partition, shared); });
}

void EvaluateWindow(AggregateInputData &input, const WindowPartitionInput &partition, const_data_ptr_t shared,
                    data_ptr_t state, const SubFrames &frames, Vector &result, idx_t row) {
	Counting(input, [&](auto &own, auto &with) { own.window(with, partition, shared, state, frames, result, row); });
}

void Count(AggregateFunction &function, unique_ptr<FunctionData> &data, const shared_ptr<StatementHeap> &heap) {
	// No exception may pass through the C API's callbacks, and the collector of derived columns reserves for itself.
	if (!function.destructor || dynamic_cast<CountedData *>(data.get()) || function.function_info ||
	    function.name == "lbx_collect") {
		return;
	}
	data = make_uniq<CountedData>(function, std::move(data), heap);
	function.update = function.update ? Update : nullptr;
	function.simple_update = function.simple_update ? UpdateOne : nullptr;
	function.combine = function.combine ? Combine : nullptr;
	function.finalize = function.finalize ? Finalize : nullptr;
	function.window_init = function.window_init ? BeginWindow : nullptr;
	function.window = function.window ? EvaluateWindow : nullptr;
	function.destructor = Destroy;
}

void CountAll(LogicalOperator &op, const shared_ptr<StatementHeap> &heap) {
	for (auto &child : op.children) {
		CountAll(*child, heap);
	}
	// The planner's own operators keep to aggregates without a destructor.
	if (op.type == LogicalOperatorType::LOGICAL_AGGREGATE_AND_GROUP_BY) {
		for (auto &expression : op.expressions) {
			auto &call = expression->Cast<BoundAggregateExpression>();
			auto destructor = call.function.destructor;
			Count(call.function, call.bind_info, heap);
			// DuckDB's operators for totals and for partitions destroy their states after the bind data, which Destroy
			// reads. So a total stays counted to the statement's end, and groups get a hash table, which has a copy.
			if (op.Cast<LogicalAggregate>().groups.empty()) {
				call.function.destructor = destructor;
			} else if (call.function.destructor == Destroy) {
				call.function.simple_update = nullptr;
			}
		}
	} else if (op.type == LogicalOperatorType::LOGICAL_WINDOW) {
		for (auto &expression : op.expressions) {
			if (auto &call = expression->Cast<BoundWindowExpression>(); call.aggregate) {
				auto destructor = call.aggregate->destructor;
				Count(*call.aggregate, call.bind_info, heap);
				// So does a window that streams its rows.
				if (call.partitions.empty() && call.orders.empty()) {
					call.aggregate->destructor = destructor;
				}
			}
		}
	}
}

} // namespace

} // namespace lbx::states

void lbx::CountAggregateStates(ClientContext &context, duckdb::LogicalOperator &plan) {
	if (auto limit = MemoryLimit::Of(context)) {
		states::CountAll(plan,
		                 context.registered_state->GetOrCreate<states::StatementHeap>("lbx_heap", context, *limit));
	}
}
