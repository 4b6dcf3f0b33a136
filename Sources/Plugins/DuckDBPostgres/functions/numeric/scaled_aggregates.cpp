// sum, avg, min and max of decimals that are held with one scale and shown each with its own (own_scales.cpp). Only results become texts of digits.
#include "small_numeric.hpp"

#include "duckdb/planner/expression/bound_function_expression.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The digits that go are zeros.
SmallNumeric WithScale(Wide digits, int held, int shown) {
	shown = std::clamp(shown, 0, held);
	return {digits / PowerOfTen(held - shown), shown};
}

enum class Gathering { SUM, MEAN, LEAST, GREATEST };

// The engine places states at multiples of eight bytes.
struct __attribute__((packed, aligned(8))) ScaledState {
	Wide digits;
	int64_t count;
	int64_t scale;
};

template <Gathering KIND>
struct OverScales {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state = {0, 0, 0};
	}
	static void Take(ScaledState &state, Wide digits, int64_t count, int64_t scale) {
		if (KIND == Gathering::SUM || KIND == Gathering::MEAN) {
			if (__builtin_add_overflow(state.digits, digits, &digits)) {
				throw OutOfRangeException("Overflow in addition of DECIMAL(38)");
			}
			state = {digits, state.count + count, std::max<int64_t>(+state.scale, scale)};
		} else if (count > 0 && (state.count == 0 || (KIND == Gathering::LEAST ? digits <= state.digits : digits >= state.digits))) {
			state = {digits, count, scale};
		}
	}
	template <class A, class B, class STATE, class OP>
	static void Operation(STATE &state, const A &digits, const B &scale, AggregateBinaryInput &) {
		if constexpr (std::is_same_v<A, hugeint_t>) {
			Take(state, ToWide(digits), 1, scale);
		} else {
			Take(state, digits, 1, scale);
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		Take(target, source.digits, source.count, source.scale);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (state.count == 0) {
			return data.ReturnNull();
		}
		auto number = WithScale(state.digits, data.input.bind_data->Cast<HeldScale>().scale, static_cast<int>(state.scale));
		target = KIND == Gathering::MEAN ? KeepMean(data.result, number, state.count) : Keep(data.result, number);
	}
};

template <Gathering KIND>
unique_ptr<FunctionData> BindGathering(ClientContext &, AggregateFunction &function, vector<Bound> &arguments) {
	auto &type = arguments[0]->return_type;
	auto scale = ScaleOf(type);
	if (type.id() == LogicalTypeId::DECIMAL && type.InternalType() != PhysicalType::INT128) {
		auto held = type.InternalType() == PhysicalType::INT64 ? type : LogicalType::DECIMAL(18, scale);
		Become(function, AggregateFunction::BinaryAggregate<ScaledState, int64_t, int32_t, string_t, OverScales<KIND>>(held, INT4, OpenType()));
	} else {
		auto held = type.id() == LogicalTypeId::DECIMAL ? type : LogicalType::DECIMAL(NUMERIC_DIGITS, 0);
		Become(function, AggregateFunction::BinaryAggregate<ScaledState, hugeint_t, int32_t, string_t, OverScales<KIND>>(held, INT4, OpenType()));
	}
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	return make_uniq<HeldScale>(scale);
}

const string SCALED_PREFIX = "lbx_scaled_";
const std::map<string, bind_aggregate_function_t> GATHERINGS = {{"sum", BindGathering<Gathering::SUM>},
                                                                {"avg", BindGathering<Gathering::MEAN>},
                                                                {"min", BindGathering<Gathering::LEAST>},
                                                                {"max", BindGathering<Gathering::GREATEST>}};

} // namespace

unique_ptr<FunctionData> BindOverScales(ClientContext &context, AggregateFunction &function, vector<Bound> &arguments) {
	auto own = GATHERINGS.find(function.name);
	if (own == GATHERINGS.end() || !IsCallOf(*arguments[0], WITH_SCALE)) {
		return nullptr;
	}
	auto call = std::move(arguments[0]);
	arguments = std::move(call->Cast<BoundFunctionExpression>().children);
	function.name = SCALED_PREFIX + own->first;
	function.schema_name = "pg_catalog";
	return own->second(context, function, arguments);
}

void AddScaledAggregates(Functions &functions) {
	functions.Add(ScalarFunction(WITH_SCALE, {LogicalType::ANY, INT4}, OpenType(), [](DataChunk &input, ExpressionState &, Vector &result) {
		auto held = ScaleOf(input.data[0].GetType());
		Vector wide(LogicalType::DECIMAL(NUMERIC_DIGITS, held), input.size());
		VectorOperations::DefaultCast(input.data[0], wide, input.size());
		BinaryExecutor::Execute<hugeint_t, int32_t, string_t>(wide, input.data[1], result, input.size(),
		                                                      [&](hugeint_t digits, int32_t shown) { return Keep(result, WithScale(ToWide(digits), held, shown)); });
	}));
	// The optimiser copies parts of plans by the names of their functions.
	for (auto &[name, bind] : GATHERINGS) {
		functions.Add(AggregateFunction(SCALED_PREFIX + name, {LogicalType::ANY, INT4}, OpenType(), nullptr, nullptr, nullptr, nullptr, nullptr,
		                                FunctionNullHandling::DEFAULT_NULL_HANDLING, nullptr, bind));
	}
}

} // namespace lbx
