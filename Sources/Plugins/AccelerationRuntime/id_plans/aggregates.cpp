// Aggregates over numbered groups. One that gives the value of a row only finds that row, so the value keeps its ids.
// Distinct counts and quantiles are the kernels'. Any other is DuckDB's own function, with its states in an array.
#include "run.hpp"
#include "Plugins/DuckDBScan/heap.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

class States {
public:
	States(Run &run, const BoundAggregateExpression &call, idx_t count)
		: function(call.function), bind_data(call.bind_info ? call.bind_info->Copy() : nullptr),
		  arena(BufferAllocator::Get(run.context)), input(bind_data.get(), arena), count(count),
		  size(AlignValue(function.state_size(function))), memory(run.Allocate<uint8_t>(count * size)) {
		if (auto limit = function.destructor ? MemoryLimit::Of(run.context) : nullptr) {
			account.emplace(run.context, *limit);
		}
		for (idx_t group = 0; group < count; group++) {
			function.initialize(function, memory.Data() + group * size);
		}
	}

	~States() {
		for (idx_t start = 0; function.destructor && start < count; start += STANDARD_VECTOR_SIZE) {
			function.destructor(addresses, input, Address(start));
		}
	}

	void Update(DataChunk &arguments, const uint32_t *groups) {
		auto scope = CountHeap();
		if (count == 1 && function.simple_update) {
			return function.simple_update(arguments.data.data(), input, arguments.ColumnCount(), memory.Data(),
			                              arguments.size());
		}
		std::transform(groups, groups + arguments.size(), FlatVector::GetData<data_ptr_t>(addresses),
		               [before = memory.Data() - size, size = size](uint32_t group) { return before + group * size; });
		function.update(arguments.data.data(), input, arguments.ColumnCount(), addresses, arguments.size());
	}

	// For up to a vector of groups. Returns their number.
	idx_t Finalize(idx_t start, Vector &result) {
		auto scope = CountHeap();
		auto groups = Address(start);
		function.finalize(addresses, input, result, groups, 0);
		return groups;
	}

private:
	std::optional<HeapScope> CountHeap() {
		return account ? std::optional<HeapScope>(std::in_place, *account) : std::optional<HeapScope>();
	}

	idx_t Address(idx_t start) {
		auto groups = MinValue<idx_t>(STANDARD_VECTOR_SIZE, count - start);
		for (idx_t i = 0; i < groups; i++) {
			FlatVector::GetData<data_ptr_t>(addresses)[i] = memory.Data() + (start + i) * size;
		}
		return groups;
	}

	const AggregateFunction &function;
	const unique_ptr<FunctionData> bind_data;
	std::optional<HeapAccount> account;
	ArenaAllocator arena;
	AggregateInputData input;
	const idx_t count, size;
	const Array<uint8_t> memory;
	Vector addresses{LogicalType::POINTER};
};

// From the last row on, so that of equal values the first wins. A greatest value is the least of the complements.
template <bool HAS_NULLS>
void PickLeast(const Values &values, const uint32_t *groups, int64_t flip, int64_t *best, uint32_t *picked) {
	auto integers = values.Data<int64_t>();
	auto present = values.Present();
	for (idx_t row = values.count; row-- > 0;) {
		auto group = groups[row];
		int64_t value = integers[row] ^ flip, known = best[group];
		int64_t wins = -int64_t((value <= known) & (!HAS_NULLS || present[row]));
		best[group] = (value & wins) | (known & ~wins);
		picked[group] = ((row + 1) & wins) | (picked[group] & ~wins);
	}
}

} // namespace

IdsPtr PickRows(Run &run, const Column &column) {
	auto &grouped = run.RowsOf(*column.relation);
	auto groups = run.IdsOf(*column.arguments[0]);
	if (column.index == Column::FIRST && groups == grouped.of_inputs[Column::GROUP_NUMBERS]) {
		return grouped.of_inputs[0];
	}
	auto result = run.NewRows(grouped.count, groups->count, true);
	std::fill_n(result->Data(), grouped.count, 0);
	auto picked = result->Data() - 1;
	if (column.index == Column::FIRST) {
		auto numbers = groups->Data();
		for (idx_t row = groups->count; row-- > 0;) {
			picked[numbers[row]] = row + 1;
		}
	} else {
		auto values = Widened(run, run.ValuesOf(*column.arguments[1]));
		auto best = run.Allocate<int64_t>(grouped.count + 1);
		std::fill_n(best.Data(), grouped.count + 1, INT64_MAX);
		(values->presence ? PickLeast<true> : PickLeast<false>)(*values, groups->Data(),
		                                                        column.index == Column::GREATEST ? -1 : 0, best.Data(),
		                                                        picked);
	}
	result->has_nulls = std::count(result->Data(), result->Data() + grouped.count, 0) > 0;
	return result;
}

ValuesPtr Aggregate(Run &run, const Column &column) {
	auto count = run.RowsOf(*column.relation).count;
	auto groups = run.IdsOf(*column.arguments[0]);
	vector<ValuesPtr> values;
	vector<LogicalType> types;
	for (idx_t i = 1; i < column.arguments.size(); i++) {
		run.NoteValues(*column.arguments[i], "an aggregate reads each row");
		types.push_back(values.emplace_back(run.ValuesOf(*column.arguments[i]))->type);
	}
	States states(run, column.expression->Cast<BoundAggregateExpression>(), count);
	DataChunk arguments, results;
	if (!types.empty()) {
		arguments.Initialize(Allocator::DefaultAllocator(), types);
	}
	for (idx_t start = 0; start < groups->count; start += STANDARD_VECTOR_SIZE) {
		run.CheckInterrupt();
		auto rows = MinValue<idx_t>(STANDARD_VECTOR_SIZE, groups->count - start);
		arguments.Reset();
		for (idx_t i = 0; i < values.size(); i++) {
			values[i]->Show(start, rows, arguments.data[i]);
		}
		arguments.SetCardinality(rows);
		states.Update(arguments, groups->Data() + start);
	}
	ValuesWriter writer(run, column.type, count);
	results.Initialize(Allocator::DefaultAllocator(), {column.type});
	for (idx_t start = 0; start < count; start += STANDARD_VECTOR_SIZE) {
		run.CheckInterrupt();
		results.Reset();
		writer.Write(results.data[0], start, states.Finalize(start, results.data[0]));
	}
	return writer.Finish();
}

} // namespace lbx::ids
