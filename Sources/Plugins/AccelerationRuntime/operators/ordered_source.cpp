// Runs an Ordering. The kernels give the rows' places, sorted by the first key. Here the other keys settle their ties,
// and window functions are computed by position. Threads then read the values, a vector of rows at a time.
#include "Plugins/AccelerationBasics/lookups/join_index.hpp"
#include "sorted_rows.hpp"

namespace lbx {
using namespace duckdb;

namespace {

using Output = Ordering::Output;

constexpr idx_t ORDERED_ROWS_PER_THREAD = 32768;

// Some expressions over a relation's columns, for rows anywhere in it.
class PlaceEvaluator {
public:
	PlaceEvaluator(ClientContext &context, const Snapshot &rows, const vector<const Expression *> &given)
		: context(context), executor(context), rows(rows) {
		vector<LogicalType> types, result_types;
		for (auto expression : given) {
			ReplaceColumns(expressions.emplace_back(expression->Copy()), [&](auto &column) -> Bound {
				idx_t slot = std::find(columns.begin(), columns.end(), column.binding.column_index) - columns.begin();
				if (slot == columns.size()) {
					columns.push_back(column.binding.column_index);
					types.push_back(rows.types[columns.back()]);
				}
				return make_uniq<BoundReferenceExpression>(column.return_type, slot);
			});
			executor.AddExpression(*expressions.back());
			result_types.push_back(expression->return_type);
		}
		if (!types.empty()) {
			input.Initialize(context, types);
		}
		output.Initialize(context, result_types);
	}

	DataChunk &Evaluate(const uint32_t *places, idx_t count) {
		if (context.interrupted) {
			throw InterruptException();
		}
		input.Reset();
		for (idx_t i = 0; i < columns.size(); i++) {
			FetchRows(rows, columns[i], places, count, input.data[i]);
		}
		input.SetCardinality(count);
		output.Reset();
		executor.Execute(input, output);
		return output;
	}

private:
	ClientContext &context;
	vector<Bound> expressions;
	ExpressionExecutor executor;
	const Snapshot &rows;
	vector<column_t> columns;
	DataChunk input, output;
};

// One column of the result, for all rows.
struct WindowColumn {
	const Output *output;
	// Of a function that gives another row's value: the places of those. Otherwise the values.
	std::vector<uint32_t> places;
	unique_ptr<Vector> values;
};

class OrderedState final : public GlobalTableFunctionState {
public:
	OrderedState(ClientContext &context, shared_ptr<EpochAggregate> instance, const vector<column_t> &wanted)
		: aggregate(std::move(instance)), rows(aggregate->Dataset()), context(context), ordering(*aggregate->ordering),
		  memory(context) {
		OrderRows(context, *aggregate, places, marks);
		memory.Add(places.size() * (sizeof(uint32_t) + 1));
		SettleTies();
		if (ordering.picks_one) {
			idx_t kept = 0;
			for (idx_t row = 0; row < places.size(); row++) {
				places[kept] = places[row];
				kept += marks[row] & LBX_ROW_STARTS_GROUP;
			}
			places.resize(kept);
		}
		for (auto index : wanted) {
			Compute(columns.emplace_back(WindowColumn{&ordering.outputs[index]}));
		}
		ProvokeOverflows();
	}

	idx_t MaxThreads() const override { return 1 + places.size() / ORDERED_ROWS_PER_THREAD; }

	const shared_ptr<EpochAggregate> aggregate;
	const shared_ptr<Snapshot> rows;
	std::vector<uint32_t> places;
	vector<WindowColumn> columns;
	std::atomic<idx_t> next{0};

private:
	SortedRows Sorted() { return {places.data(), marks.data(), places.size()}; }

	// Values are computed while rows are sent. The sort that they replace would have failed before.
	void ProvokeOverflows() const {
		vector<const Expression *> values;
		for (auto &column : columns) {
			if (!column.values && column.output->value && ComputesDecimal(*column.output->value)) {
				values.push_back(column.output->value.get());
			}
		}
		if (values.empty()) {
			return;
		}
		PlaceEvaluator evaluator(context, *rows, values);
		for (idx_t first = 0; first < places.size(); first += STANDARD_VECTOR_SIZE) {
			evaluator.Evaluate(&places[first], MinValue<idx_t>(STANDARD_VECTOR_SIZE, places.size() - first));
		}
	}

	void SettleTies() {
		vector<const Expression *> keys;
		vector<OrderModifiers> modifiers;
		for (auto &order : ordering.orders) {
			keys.push_back(order.expression.get());
			modifiers.emplace_back(order.type, order.null_order);
		}
		bool has_more = keys.size() > 1 || (!keys.empty() && !ordering.HasWholeFirstKey());
		std::optional<PlaceEvaluator> evaluator;
		Sorted().SettleTies(context, has_more, modifiers, [&](const uint32_t *tied, idx_t count) -> DataChunk & {
			return (evaluator ? *evaluator : evaluator.emplace(context, *rows, keys)).Evaluate(tied, count);
		});
	}

	void Compute(WindowColumn &column) {
		auto &output = *column.output;
		if (output.kind == Output::VALUE || places.empty()) {
			return;
		}
		if (output.kind >= Output::SHIFTED && output.kind <= Output::LAST) {
			memory.Add(places.size() * sizeof(uint32_t));
			column.places.resize(places.size());
			return Sorted().FindOtherRows(output, JoinIndex::NO_PLACE,
			                              [&](idx_t row, uint32_t other) { column.places[row] = other; });
		}
		memory.Add(places.size() * GetTypeIdSize(output.type.InternalType()));
		column.values = make_uniq<Vector>(output.type, places.size());
		if (output.kind > Output::LAST) {
			return Accumulate(output, *column.values);
		}
		auto numbers = FlatVector::GetData<int64_t>(*column.values);
		Sorted().Number(output.kind, [&](idx_t row, int64_t number) { numbers[row] = number; });
	}

	void Accumulate(const Output &output, Vector &result) {
		PlaceEvaluator evaluator(context, *rows, {output.value.get()});
		auto width = GetTypeIdSize(output.type.InternalType());
		std::optional<Integers> values;
		auto read = [&](idx_t row, int64_t &value) {
			auto index = row % STANDARD_VECTOR_SIZE;
			if (auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, places.size() - row); index == 0) {
				values.emplace(evaluator.Evaluate(&places[row], count).data[0], count);
			}
			bool is_valid = !values->IsNull(index);
			value = is_valid && output.kind != Output::COUNT ? (*values)[index] : 0;
			return is_valid;
		};
		Sorted().Accumulate(output, read, [&](idx_t row, __int128 state, bool is_set) {
			memcpy(FlatVector::GetData(result) + row * width, &state, width);
			if (!is_set) {
				FlatVector::Validity(result).SetInvalid(row);
			}
		});
	}

	ClientContext &context;
	const Ordering &ordering;
	Reservation memory;
	std::vector<uint8_t> marks;
};

class OrderedThread final : public LocalTableFunctionState {
public:
	OrderedThread(ClientContext &context, OrderedState &state) : state(state) {
		vector<const Expression *> values;
		for (auto &column : state.columns) {
			auto value = column.output->value.get();
			if (column.output->kind == Output::VALUE) {
				values.push_back(value);
			} else if (!column.places.empty()) {
				of_others.emplace_back(context, *state.rows, vector<const Expression *>{value});
			}
		}
		if (!values.empty()) {
			of_own.emplace(context, *state.rows, values);
		}
	}

	void Read(DataChunk &result) {
		auto first = (batch = state.next++) * STANDARD_VECTOR_SIZE;
		if (first >= state.places.size()) {
			return;
		}
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, state.places.size() - first);
		auto own = of_own ? of_own->Evaluate(&state.places[first], count).data.data() : nullptr;
		auto other = of_others.begin();
		for (idx_t i = 0; i < state.columns.size(); i++) {
			if (auto &column = state.columns[i]; column.values) {
				result.data[i].Slice(*column.values, first, first + count);
			} else if (column.places.empty()) {
				result.data[i].Reference(*own++);
			} else {
				ReadOthers(column, *other++, first, count, result.data[i]);
			}
		}
		result.SetCardinality(count);
	}

	idx_t batch = 0;

private:
	// Where there is no other row, the row's own value stands in until it is replaced.
	void ReadOthers(const WindowColumn &column, PlaceEvaluator &evaluator, idx_t first, idx_t count, Vector &result) {
		uint32_t places[STANDARD_VECTOR_SIZE];
		auto lacks = [&](idx_t row) { return column.places[first + row] == JoinIndex::NO_PLACE; };
		for (idx_t row = 0; row < count; row++) {
			places[row] = (lacks(row) ? state.places : column.places)[first + row];
		}
		VectorOperations::Copy(evaluator.Evaluate(places, count).data[0], result, count, 0, 0);
		for (idx_t row = 0; row < count; row++) {
			if (auto &otherwise = column.output->otherwise; lacks(row)) {
				otherwise.IsNull() ? FlatVector::SetNull(result, row, true) : result.SetValue(row, otherwise);
			}
		}
	}

	OrderedState &state;
	std::optional<PlaceEvaluator> of_own;
	std::deque<PlaceEvaluator> of_others;
};

} // namespace

TableFunction OrderedSourceFunction() {
	auto function = SourceFunction("lbx_ordered_rows");
	function.function = [](ClientContext &, TableFunctionInput &input, DataChunk &output) {
		input.local_state->Cast<OrderedThread>().Read(output);
	};
	function.init_global = [](ClientContext &context,
	                          TableFunctionInitInput &input) -> unique_ptr<GlobalTableFunctionState> {
		return make_uniq<OrderedState>(context, InstanceOf(context, AggregateOf(*input.bind_data)), input.column_ids);
	};
	function.init_local = [](ExecutionContext &context, TableFunctionInitInput &,
	                         GlobalTableFunctionState *state) -> unique_ptr<LocalTableFunctionState> {
		return make_uniq<OrderedThread>(context.client, state->Cast<OrderedState>());
	};
	function.get_partition_data = [](ClientContext &, TableFunctionGetPartitionInput &input) {
		return OperatorPartitionData(input.local_state->Cast<OrderedThread>().batch);
	};
	function.order_preservation_type = OrderPreservationType::FIXED_ORDER;
	function.projection_pushdown = true;
	return function;
}

} // namespace lbx
