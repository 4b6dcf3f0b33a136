// The aggregate function over partials. It has the type, the scale and the rounding of the call that it replaces, in
// either dialect, so nothing above it changes.
#include "pairs.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/numeric_texts.hpp"
#include "Plugins/DuckDBPostgres/functions/numeric/summands.hpp"
#include "bitmaps.hpp"

#include "duckdb/common/operator/cast_operators.hpp"
#include "duckdb/common/serializer/deserializer.hpp"
#include "duckdb/common/serializer/serializer.hpp"

namespace lbx {
using namespace duckdb;

namespace {

struct MergeData final : FunctionData {
	explicit MergeData(MergeOptions options) : options(options) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<MergeData>(options); }
	bool Equals(const FunctionData &data) const override {
		auto &other = data.Cast<MergeData>().options;
		return options.kind == other.kind && options.is_weighted == other.is_weighted && options.scale == other.scale;
	}
	const MergeOptions options;
};

// DuckDB aligns states to eight bytes.
struct __attribute__((packed, aligned(8))) MergeState {
	Wide exact;
	// Of long summands.
	Wide tail;
	double real;
	int64_t count;
	int32_t shown_scale;
	bool is_set, is_real;

	void AddExact(Wide value, Wide value_tail) {
		Wide sum, sum_tail;
		if (__builtin_add_overflow(+exact, value, &sum) || __builtin_add_overflow(+tail, value_tail, &sum_tail)) {
			throw OutOfRangeException("Overflow in HUGEINT addition");
		}
		exact = sum;
		tail = sum_tail;
	}

	void Add(const MergeState &other) {
		AddExact(other.exact, other.tail);
		real += other.real;
		count += other.count;
		shown_scale = MaxValue<int32_t>(shown_scale, other.shown_scale);
		is_set |= other.is_set;
		is_real |= other.is_real;
	}
};

Wide Weighted(hugeint_t value, int64_t weight) {
	bool is_narrow = value.upper == int64_t(value.lower) >> 63;
	return is_narrow ? Wide(int64_t(value.lower)) * weight
	                 : ToWide(weight == 1 ? value : Hugeint::Multiply(value, weight));
}

template <class STATE_OF>
void MergeRows(Vector inputs[], idx_t input_count, AggregateInputData &input, idx_t count, STATE_OF state_of) {
	bool is_weighted = input.bind_data->Cast<MergeData>().options.is_weighted;
	auto physical = inputs[0].GetType().InternalType();
	UnifiedVectorFormat sums, counts, scales, tails;
	inputs[0].ToUnifiedFormat(count, sums);
	inputs[1].ToUnifiedFormat(count, counts);
	inputs[2].ToUnifiedFormat(count, scales);
	bool has_tails = input_count > 3;
	if (has_tails) {
		inputs[3].ToUnifiedFormat(count, tails);
	}
	for (idx_t row = 0; row < count; row++) {
		auto index = sums.sel->get_index(row), scale = scales.sel->get_index(row);
		if (!sums.validity.RowIsValid(index) || !scales.validity.RowIsValid(scale)) {
			continue;
		}
		auto rows = Load<int64_t>(counts.data + 8 * counts.sel->get_index(row));
		auto shown_scale = Load<int32_t>(scales.data + 4 * scale);
		if (shown_scale == SUMMAND_UNFIT) {
			FailUnfitSummand();
		}
		auto &state = state_of(row);
		if (physical == PhysicalType::DOUBLE) {
			state.real += Load<double>(sums.data + 8 * index) * double(is_weighted ? rows : 1);
			state.is_real = true;
		} else if (physical == PhysicalType::INT128) {
			auto weighted = [&](const UnifiedVectorFormat &values) {
				return Weighted(Load<hugeint_t>(values.data + 16 * values.sel->get_index(row)), is_weighted ? rows : 1);
			};
			state.AddExact(weighted(sums), has_tails ? weighted(tails) : 0);
		}
		state.count += rows;
		state.shown_scale = MaxValue<int32_t>(state.shown_scale, shown_scale);
		state.is_set = true;
	}
}

// As a numeric without a precision. The digits that the scale to show adds to those held, or drops, are zeros.
string_t KeepMerged(NumericTexts &texts, const MergeState &state, int held, bool is_average) {
	int shown = MaxValue<int>(+state.shown_scale, 0);
	if (shown == SUMMAND_NAN) {
		return texts.Keep(OpenNumeric::NaN());
	}
	SmallNumeric sum{shown >= held ? state.exact : state.exact / PowerOfTen(held - shown), MinValue(shown, held)};
	if (shown > held &&
	    (shown > SmallNumeric::DIGITS ||
	     !TryAdd(sum, {state.tail ? state.tail / PowerOfTen(LONG_SUMMAND_PLACES - shown) : 0, shown}))) {
		auto large = (OpenOf(state.exact, held) + OpenOf(state.tail, LONG_SUMMAND_PLACES)).Rounded(shown);
		return texts.Keep(is_average ? large / OpenNumeric::Whole(state.count) : large);
	}
	return is_average ? texts.KeepMean(sum, state.count) : texts.Keep(sum);
}

void FinalizeNumerics(Vector &states, AggregateInputData &input, Vector &result, idx_t count, idx_t offset) {
	auto &options = input.bind_data->Cast<MergeData>().options;
	if (states.GetVectorType() == VectorType::CONSTANT_VECTOR) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
		std::tie(count, offset) = std::tuple(1, 0);
	}
	NumericTexts texts(result, count);
	auto pointers = reinterpret_cast<MergeState **>(states.GetData());
	auto targets = reinterpret_cast<string_t *>(result.GetData());
	for (idx_t row = 0; row < count; row++) {
		if (auto &state = *pointers[row]; state.is_set) {
			targets[offset + row] = KeepMerged(texts, state, options.scale, options.kind == MergeOptions::AVERAGE);
		} else if (result.GetVectorType() == VectorType::CONSTANT_VECTOR) {
			ConstantVector::SetNull(result, true);
		} else {
			FlatVector::SetNull(result, offset + row, true);
		}
	}
}

struct MergeSums {
	template <class STATE>
	static void Initialize(STATE &state) {
		state = {};
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.Add(source);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		auto &options = data.input.bind_data->Cast<MergeData>().options;
		bool is_average = options.kind == MergeOptions::AVERAGE;
		if (!state.is_set && options.kind != MergeOptions::COUNT) {
			return data.ReturnNull();
		}
		Wide exact = options.kind == MergeOptions::COUNT ? state.count : state.exact;
		hugeint_t huge(int64_t(exact >> 64), uint64_t(exact));
		if constexpr (!std::is_floating_point_v<T>) {
			target = Cast::Operation<hugeint_t, T>(huge);
		} else if (state.is_real) {
			target = T(is_average ? state.real / double(state.count) : state.real);
		} else {
			auto divisor = static_cast<long double>(state.count) * double(PowerOfTen(options.scale));
			target = T(Hugeint::Cast<long double>(huge) / divisor);
		}
	}
};

struct MergeBitmaps {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = {};
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &bytes, AggregateUnaryInput &) {
		state.Add(bytes);
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &bytes, AggregateUnaryInput &input, idx_t) {
		Operation<INPUT, STATE, OP>(state, bytes, input);
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.counted += source.counted;
		if (source.bitmap) {
			roaring_bitmap_repair_after_lazy(source.bitmap);
			target.Add(source.bitmap, source.bytes_seen);
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &) {
		if (state.bitmap) {
			roaring_bitmap_repair_after_lazy(state.bitmap);
		}
		target = state.bitmap ? roaring_bitmap_get_cardinality(state.bitmap) : state.counted;
	}
	template <class STATE>
	static void Destroy(STATE &state, AggregateInputData &) {
		state.Free();
	}
};

aggregate_finalize_t FinalizerOf(const LogicalType &type) {
	switch (type.InternalType()) {
	case PhysicalType::INT64:
		return AggregateFunction::StateFinalize<MergeState, int64_t, MergeSums>;
	case PhysicalType::INT128:
		return AggregateFunction::StateFinalize<MergeState, hugeint_t, MergeSums>;
	case PhysicalType::FLOAT:
		return AggregateFunction::StateFinalize<MergeState, float, MergeSums>;
	case PhysicalType::DOUBLE:
		return AggregateFunction::StateFinalize<MergeState, double, MergeSums>;
	default:
		return FinalizeNumerics;
	}
}

void MergeGrouped(Vector inputs[], AggregateInputData &input, idx_t input_count, Vector &states, idx_t count) {
	UnifiedVectorFormat format;
	states.ToUnifiedFormat(count, format);
	auto pointers = reinterpret_cast<MergeState **>(format.data);
	MergeRows(inputs, input_count, input, count,
	          [&](idx_t row) -> MergeState & { return *pointers[format.sel->get_index(row)]; });
}

void MergeUngrouped(Vector inputs[], AggregateInputData &input, idx_t input_count, data_ptr_t state, idx_t count) {
	MergeRows(inputs, input_count, input, count,
	          [&](idx_t) -> MergeState & { return *reinterpret_cast<MergeState *>(state); });
}

template <class FUNCTION>
void WriteOptions(Serializer &serializer, const optional_ptr<FunctionData> data, const FUNCTION &function) {
	auto &options = data->Cast<MergeData>().options;
	serializer.WriteProperty(100, "options", vector<uint8_t>{options.kind, options.is_weighted, options.scale});
	serializer.WriteProperty(101, "type", function.return_type);
}

MergeOptions ReadOptions(Deserializer &deserializer) {
	auto fields = deserializer.ReadProperty<vector<uint8_t>>(100, "options");
	return {MergeOptions::Kind(fields[0]), fields[1] != 0, fields[2]};
}

AggregateFunction MergeFunction(MergeOptions::Kind kind, const vector<LogicalType> &arguments,
                                const LogicalType &type) {
	AggregateFunction function(arguments, type, AggregateFunction::StateSize<MergeState>,
	                           AggregateFunction::StateInitialize<MergeState, MergeSums>, MergeGrouped,
	                           AggregateFunction::StateCombine<MergeState, MergeSums>, FinalizerOf(type),
	                           FunctionNullHandling::SPECIAL_HANDLING, MergeUngrouped);
	if (kind == MergeOptions::DISTINCT) {
		function = AggregateFunction::UnaryAggregateDestructor<UnionState, string_t, int64_t, MergeBitmaps>(
			LogicalType::BLOB, type);
	}
	function.name = "lbx_merge";
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	function.serialize = WriteOptions<AggregateFunction>;
	function.deserialize = [](Deserializer &deserializer, AggregateFunction &own) -> unique_ptr<FunctionData> {
		auto options = ReadOptions(deserializer);
		own = MergeFunction(options.kind, own.arguments, deserializer.ReadProperty<LogicalType>(101, "type"));
		return make_uniq<MergeData>(options);
	};
	return function;
}

// The merge of each row alone.
void FinishRows(DataChunk &arguments, ExpressionState &state, Vector &result) {
	auto count = arguments.size();
	ArenaAllocator arena(Allocator::DefaultAllocator());
	AggregateInputData input(state.expr.Cast<BoundFunctionExpression>().bind_info.get(), arena);
	std::vector<MergeState> states(count);
	MergeRows(arguments.data.data(), arguments.ColumnCount(), input, count,
	          [&](idx_t row) -> MergeState & { return states[row]; });
	Vector pointers(LogicalType::POINTER, count);
	for (idx_t row = 0; row < count; row++) {
		FlatVector::GetData<MergeState *>(pointers)[row] = &states[row];
	}
	FinalizerOf(result.GetType())(pointers, input, result, count, 0);
	if (arguments.AllConstant()) {
		result.SetVectorType(VectorType::CONSTANT_VECTOR);
	}
}

ScalarFunction FinishFunction(const vector<LogicalType> &arguments, const LogicalType &type) {
	ScalarFunction function("lbx_finish", arguments, type, FinishRows);
	function.SetNullHandling(FunctionNullHandling::SPECIAL_HANDLING);
	function.serialize = WriteOptions<ScalarFunction>;
	function.deserialize = [](Deserializer &deserializer, ScalarFunction &own) -> unique_ptr<FunctionData> {
		auto options = ReadOptions(deserializer);
		own = FinishFunction(own.arguments, deserializer.ReadProperty<LogicalType>(101, "type"));
		return make_uniq<MergeData>(options);
	};
	return function;
}

} // namespace

Bound MakeMerge(MergeOptions options, vector<Bound> arguments, const LogicalType &type) {
	vector<LogicalType> types;
	for (auto &argument : arguments) {
		types.push_back(argument->return_type);
	}
	return make_uniq<BoundAggregateExpression>(MergeFunction(options.kind, types, type), std::move(arguments), nullptr,
	                                           make_uniq<MergeData>(options), AggregateType::NON_DISTINCT);
}

Bound FinishCall(const BoundAggregateExpression &call) {
	static const unordered_set<string> of_one_value{
		"min", "max", "first", "any_value", "bool_and", "bool_or", "lbx_interval_min", "lbx_interval_max"};
	if (call.filter || call.children.empty()) {
		return nullptr;
	}
	if (IsValueOfPair(*call.children[0]) && call.children[0]->return_type == call.return_type) {
		return call.children[0]->Copy();
	}
	if (of_one_value.count(call.function.name)) {
		return call.children.size() == 1 && call.children[0]->return_type == call.return_type ? call.children[0]->Copy()
		                                                                                      : nullptr;
	}
	auto data = call.function.name == "lbx_merge" ? &call.bind_info->Cast<MergeData>() : nullptr;
	if (!data || data->options.kind == MergeOptions::DISTINCT) {
		return nullptr;
	}
	if (auto counted = ConstantOf(*call.children[0]);
	    data->options.kind == MergeOptions::COUNT && counted && !counted->IsNull()) {
		return call.children[1]->Copy();
	}
	vector<Bound> arguments;
	for (auto &child : call.children) {
		arguments.push_back(child->Copy());
	}
	return make_uniq<BoundFunctionExpression>(call.return_type,
	                                          FinishFunction(call.function.arguments, call.return_type),
	                                          std::move(arguments), data->Copy());
}

ScalarFunction FinishCatalogFunction() {
	auto function = FinishFunction({LogicalType::ANY, LogicalType::ANY, LogicalType::ANY}, LogicalType::BIGINT);
	function.varargs = LogicalType::ANY;
	function.bind = [](auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("lbx_finish is part of plans and cannot be called");
	};
	return function;
}

// The optimizer copies plans by the names of their functions.
AggregateFunction MergeCatalogFunction() {
	auto function = MergeFunction(MergeOptions::COUNT, {LogicalType::ANY}, LogicalType::BIGINT);
	function.varargs = LogicalType::ANY;
	function.bind = [](auto &, auto &, auto &) -> unique_ptr<FunctionData> {
		throw BinderException("lbx_merge is part of plans and cannot be called");
	};
	return function;
}

} // namespace lbx
