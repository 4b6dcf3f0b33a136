// Spread: stddev, variance and their kinds. Of whole and decimal numbers PostgreSQL computes them exactly, as numeric; of reals by the sums that its
// own algorithm keeps (Youngs and Cramer), whose last digits clients compare. And sums of intervals, which the engine lacks.
#include "open_type.hpp"
#include "../rows.hpp"
#include "../time/spans.hpp"

#include <cmath>

namespace lbx {

using namespace duckdb;

// N * sum(x^2) - sum(x)^2, divided by N * N or, for a sample, by N * (N - 1).
static OpenNumeric Divided(const OpenNumeric &spread, int64_t count, bool is_sample, bool is_root) {
	if (spread.Sign() <= 0) {
		return OpenNumeric();
	}
	auto variance = spread / (OpenNumeric::Whole(count) * OpenNumeric::Whole(count - is_sample));
	return is_root ? SquareRootAt(variance, variance.scale) : variance;
}

OpenNumeric SpreadOf(int64_t count, const OpenNumeric &sum, const OpenNumeric &squares, bool is_sample, bool is_root) {
	return sum.IsFinite() ? Divided(OpenNumeric::Whole(count) * squares - sum * sum, count, is_sample, is_root) : OpenNumeric::NaN();
}

namespace {

// N * sum(x^2) - sum(x)^2 is exact as long as it fits into 128 bits; what does not is told by the reals beside it.
struct __attribute__((packed, aligned(8))) ExactSpread {
	int64_t count;
	Wide sum;
	Wide squares;
	bool has_overflow;
	double real_sum;
	double real_squares;
};

struct RealSpread {
	int64_t count;
	double sum;
	double spread; // N times the variance of all
};

struct SpreadData final : public FunctionData {
	explicit SpreadData(int scale) : scale(scale) {}
	unique_ptr<FunctionData> Copy() const override { return make_uniq<SpreadData>(scale); }
	bool Equals(const FunctionData &other) const override { return scale == other.Cast<SpreadData>().scale; }
	const int scale; // of the values
};

Wide ToNumber(hugeint_t value) {
	return ToWide(value);
}
template <class T>
Wide ToNumber(T value) {
	return value;
}

// Whether the sample's spread is wanted, and its root.
template <bool IS_SAMPLE, bool IS_ROOT>
struct Spread {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = STATE();
	}
	static int64_t Divisor(int64_t count) { return IS_SAMPLE ? count - 1 : count; }
};

template <bool IS_SAMPLE, bool IS_ROOT>
struct Exact : public Spread<IS_SAMPLE, IS_ROOT> {
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		auto value = ToNumber(input);
		Wide square = 0;
		state.count++;
		state.has_overflow |= __builtin_mul_overflow(value, value, &square);
		Wide sum = state.sum;
		Wide squares = state.squares;
		state.has_overflow |= __builtin_add_overflow(sum, value, &sum) | __builtin_add_overflow(squares, square, &squares);
		state.sum = sum;
		state.squares = squares;
		state.real_sum += static_cast<double>(value);
		state.real_squares += static_cast<double>(value) * static_cast<double>(value);
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &data, idx_t count) {
		for (idx_t i = 0; i < count; i++) {
			Operation<INPUT, STATE, OP>(state, input, data);
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		Wide sum = target.sum;
		Wide squares = target.squares;
		target.has_overflow |=
			source.has_overflow | __builtin_add_overflow(sum, Wide(source.sum), &sum) | __builtin_add_overflow(squares, Wide(source.squares), &squares);
		target.sum = sum;
		target.squares = squares;
		target.count += source.count;
		target.real_sum += source.real_sum;
		target.real_squares += source.real_squares;
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		auto divisor = Spread<IS_SAMPLE, IS_ROOT>::Divisor(state.count);
		if (divisor <= 0) {
			return data.ReturnNull();
		}
		int scale = data.input.bind_data ? data.input.bind_data->template Cast<SpreadData>().scale : 0;
		auto count = OpenNumeric::Whole(state.count);
		auto sum = OpenOf(state.sum, scale);
		auto spread = count * OpenOf(state.squares, 2 * scale) - sum * sum;
		if (state.has_overflow) {
			auto real =
				(static_cast<long double>(state.real_squares) * state.count - static_cast<long double>(state.real_sum) * state.real_sum) / std::pow(10.0L, 2 * scale);
			spread = OpenNumeric::Of(static_cast<double>(std::max(real, 0.0L)), 15);
		}
		target = Keep(data.result, Divided(spread, state.count, IS_SAMPLE, IS_ROOT));
	}
};

template <bool IS_SAMPLE, bool IS_ROOT>
struct Real : public Spread<IS_SAMPLE, IS_ROOT> {
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		state.count++;
		state.sum += input;
		if (state.count > 1) {
			auto part = input * state.count - state.sum;
			state.spread += part * part / (static_cast<double>(state.count) * (state.count - 1));
		} else if (!std::isfinite(input)) {
			state.spread = std::nan("");
		}
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &data, idx_t count) {
		for (idx_t i = 0; i < count; i++) {
			Operation<INPUT, STATE, OP>(state, input, data);
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		if (source.count == 0 || target.count == 0) {
			target = source.count == 0 ? target : source;
			return;
		}
		double count = static_cast<double>(source.count) + target.count;
		auto part = target.sum / target.count - source.sum / source.count;
		target.spread += source.spread + static_cast<double>(target.count) * source.count * part * part / count;
		target.sum += source.sum;
		target.count += source.count;
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		auto divisor = Spread<IS_SAMPLE, IS_ROOT>::Divisor(state.count);
		if (divisor <= 0) {
			return data.ReturnNull();
		}
		target = IS_ROOT ? std::sqrt(state.spread / divisor) : state.spread / divisor;
	}
};

template <class T, class OP>
AggregateFunction ExactOf(const LogicalType &type) {
	return AggregateFunction::UnaryAggregate<ExactSpread, T, string_t, OP>(type, OpenType());
}

template <class OP>
unique_ptr<FunctionData> BindDecimals(ClientContext &, AggregateFunction &function, vector<unique_ptr<Expression>> &arguments) {
	auto type = arguments[0]->return_type;
	switch (type.InternalType()) {
	case PhysicalType::INT16:
		Become(function, ExactOf<int16_t, OP>(type));
		break;
	case PhysicalType::INT32:
		Become(function, ExactOf<int32_t, OP>(type));
		break;
	case PhysicalType::INT64:
		Become(function, ExactOf<int64_t, OP>(type));
		break;
	default:
		Become(function, ExactOf<hugeint_t, OP>(type));
	}
	return make_uniq<SpreadData>(ScaleOf(type));
}

template <bool IS_SAMPLE, bool IS_ROOT>
void AddSpread(Functions &functions, const char *name) {
	using OP = Exact<IS_SAMPLE, IS_ROOT>;
	auto add = [&](AggregateFunction function) {
		function.name = name;
		functions.Add(function);
	};
	add(ExactOf<int8_t, OP>(LogicalType::TINYINT));
	add(ExactOf<int16_t, OP>(LogicalType::SMALLINT));
	add(ExactOf<int32_t, OP>(LogicalType::INTEGER));
	add(ExactOf<int64_t, OP>(LogicalType::BIGINT));
	add(ExactOf<hugeint_t, OP>(LogicalType::HUGEINT));
	add(AggregateFunction({LogicalTypeId::DECIMAL}, LogicalTypeId::DECIMAL, nullptr, nullptr, nullptr, nullptr, nullptr, FunctionNullHandling::DEFAULT_NULL_HANDLING,
	                      nullptr, BindDecimals<OP>));
	add(AggregateFunction::UnaryAggregate<RealSpread, double, double, Real<IS_SAMPLE, IS_ROOT>>(LogicalType::DOUBLE, LogicalType::DOUBLE));
}

struct __attribute__((packed, aligned(8))) IntervalState {
	int64_t count;
	int64_t months;
	int64_t days;
	Wide micros;
};

template <bool IS_MEAN>
struct IntervalSum {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = STATE();
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &data) {
		ConstantOperation<INPUT, STATE, OP>(state, input, data, 1);
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &, idx_t count) {
		state.count += count;
		state.months += static_cast<int64_t>(input.months) * static_cast<int64_t>(count);
		state.days += static_cast<int64_t>(input.days) * static_cast<int64_t>(count);
		state.micros += Wide(input.micros) * Wide(count);
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		target.count += source.count;
		target.months += source.months;
		target.days += source.days;
		target.micros += source.micros;
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			return data.ReturnNull();
		}
		target = MeanInterval(state.months, state.days, state.micros, IS_MEAN ? state.count : 1);
	}
};

template <bool IS_MEAN>
void AddIntervals(Functions &functions) {
	auto sum = AggregateFunction::UnaryAggregate<IntervalState, interval_t, interval_t, IntervalSum<IS_MEAN>>(LogicalType::INTERVAL, LogicalType::INTERVAL);
	sum.name = IS_MEAN ? "avg" : "sum";
	functions.Replace(sum);
	if (!IS_MEAN) { // DuckDB has none.
		functions.Overload(sum);
	}
}

} // namespace

void AddVariance(Functions &functions) {
	AddSpread<true, true>(functions, "stddev");
	AddSpread<true, true>(functions, "stddev_samp");
	AddSpread<false, true>(functions, "stddev_pop");
	AddSpread<true, false>(functions, "variance");
	AddSpread<true, false>(functions, "var_samp");
	AddSpread<false, false>(functions, "var_pop");
	// For streams, which keep the count and the sums themselves.
	functions.Add(Each("lbx_spread", {INT8, OpenType(), OpenType(), LogicalType::BOOLEAN, LogicalType::BOOLEAN}, OpenType(), [](const Row &row) -> std::optional<string> {
		auto count = row.Get<int64_t>(0);
		if (count <= row.Get<bool>(3)) {
			return std::nullopt;
		}
		return SpreadOf(count, Stored(row.Get<string_t>(1)), Stored(row.Get<string_t>(2)), row.Get<bool>(3), row.Get<bool>(4)).Text();
	}));
	AddIntervals<false>(functions);
	AddIntervals<true>(functions);
}

} // namespace lbx
