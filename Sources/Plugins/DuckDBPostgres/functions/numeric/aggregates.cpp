// sum and avg with PostgreSQL's types: sum of integers is bigint, avg of whole and decimal numbers is numeric.
#include "small_numeric.hpp"

#include "duckdb/common/types/decimal.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The engine places states at multiples of eight bytes, where a number of sixteen may not lie by itself.
template <class T>
struct __attribute__((packed, aligned(8))) SumState {
	uint64_t count;
	T value;
};

struct SumBase {
	template <class STATE>
	static void Initialize(STATE &state) {
		state.count = 0;
		state.value = 0;
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		state.count++;
		state.value += input;
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &, idx_t count) {
		state.count += count;
		state.value += static_cast<decltype(state.value)>(input) * static_cast<decltype(state.value)>(count);
	}
	static bool IgnoreNull() {
		return true;
	}
};

// Of integers: a sum of 2^32 of them fits into 64 bits, so only sums of sums can overflow.
struct IntegerSum : public SumBase {
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.count += source.count;
		if (__builtin_add_overflow(target.value, source.value, &target.value)) {
			FailRange("bigint");
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			data.ReturnNull();
		} else {
			target = state.value;
		}
	}
};

// Of reals: a real, added up with more digits.
struct RealSum : public SumBase {
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.count += source.count;
		target.value += source.value;
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			data.ReturnNull();
		} else {
			target = static_cast<T>(state.value);
		}
	}
};

// Of at most 64 bits: no count of them overflows 128.
struct Average : public SumBase {
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.count += source.count;
		target.value += source.value;
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			data.ReturnNull();
			return;
		}
		int scale = data.input.bind_data ? data.input.bind_data->template Cast<HeldScale>().scale : 0;
		target = KeepMean(data.result, {state.value, scale}, static_cast<int64_t>(state.count));
	}
};

// The sum of 128-bit numbers is `value` + `carries` * 2^128.
struct __attribute__((packed, aligned(8))) CarriedSum {
	uint64_t count;
	int64_t carries;
	Wide value;

	void Add(Wide addend) {
		Wide sum;
		if (__builtin_add_overflow(+value, addend, &sum)) {
			carries += addend < 0 ? -1 : 1;
		}
		value = sum;
	}
};

struct WideAverage {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = {0, 0, 0};
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		state.count++;
		state.Add(ToWide(input));
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &data, idx_t count) {
		for (idx_t i = 0; i < count; i++) {
			Operation<INPUT, STATE, OP>(state, input, data);
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.count += source.count;
		target.carries += source.carries;
		target.Add(source.value);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			return data.ReturnNull();
		}
		int scale = data.input.bind_data ? data.input.bind_data->template Cast<HeldScale>().scale : 0;
		if (state.carries == 0) {
			target = KeepMean(data.result, {state.value, scale}, static_cast<int64_t>(state.count));
			return;
		}
		auto sum = OpenOf(state.value, scale) + OpenOf(Wide(1) << 126, scale) * OpenNumeric::Whole(4 * state.carries);
		target = Keep(data.result, sum / OpenNumeric::Whole(static_cast<int64_t>(state.count)));
	}
};

AggregateFunction WideAverageOf(const LogicalType &type) {
	return AggregateFunction::UnaryAggregate<CarriedSum, hugeint_t, string_t, WideAverage>(type, OpenType());
}

template <class T>
AggregateFunction AverageOf(const LogicalType &type) {
	return AggregateFunction::UnaryAggregate<SumState<Wide>, T, string_t, Average>(type, OpenType());
}

unique_ptr<FunctionData> BindDecimalAverage(ClientContext &, AggregateFunction &function,
                                            vector<unique_ptr<Expression>> &arguments) {
	auto type = arguments[0]->return_type;
	switch (type.InternalType()) {
	case PhysicalType::INT16:
		Become(function, AverageOf<int16_t>(type));
		break;
	case PhysicalType::INT32:
		Become(function, AverageOf<int32_t>(type));
		break;
	case PhysicalType::INT64:
		Become(function, AverageOf<int64_t>(type));
		break;
	default:
		Become(function, WideAverageOf(type));
	}
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	return make_uniq<HeldScale>(ScaleOf(type));
}

template <class T>
void AddInteger(Functions &functions, const LogicalType &type) {
	auto sum = AggregateFunction::UnaryAggregate<SumState<int64_t>, T, int64_t, IntegerSum>(type, LogicalType::BIGINT);
	sum.name = "sum";
	sum.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	functions.Replace(sum);
}

template <class T>
void AddAverage(Functions &functions, const LogicalType &type) {
	auto average = AverageOf<T>(type);
	average.name = "avg";
	average.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	functions.Replace(average);
}

} // namespace

void AddAggregates(Functions &functions) {
	AddInteger<int8_t>(functions, LogicalType::TINYINT);
	AddInteger<int16_t>(functions, LogicalType::SMALLINT);
	AddInteger<int32_t>(functions, LogicalType::INTEGER);
	auto reals = AggregateFunction::UnaryAggregate<SumState<double>, float, float, RealSum>(LogicalType::FLOAT, LogicalType::FLOAT);
	reals.name = "sum";
	functions.Replace(reals);
	AddAverage<int8_t>(functions, LogicalType::TINYINT);
	AddAverage<int16_t>(functions, LogicalType::SMALLINT);
	AddAverage<int32_t>(functions, LogicalType::INTEGER);
	AddAverage<int64_t>(functions, LogicalType::BIGINT);
	auto wide = WideAverageOf(LogicalType::HUGEINT);
	wide.name = "avg";
	functions.Replace(wide);
	AggregateFunction decimal({LogicalTypeId::DECIMAL}, LogicalTypeId::DECIMAL, nullptr, nullptr, nullptr, nullptr,
	                          nullptr, FunctionNullHandling::DEFAULT_NULL_HANDLING, nullptr, BindDecimalAverage);
	decimal.name = "avg";
	functions.Replace(decimal);
}

} // namespace lbx
