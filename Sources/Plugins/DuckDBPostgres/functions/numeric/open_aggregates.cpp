// Aggregates of numeric without a precision: exact, with as many digits as PostgreSQL shows. As long as sums fit into 128 bits they are kept there.
#include "fixed_point.hpp"
#include "packed_numeric.hpp"
#include "small_numeric.hpp"
#include "summands.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// A sum of finite numbers. What would overflow `small` is moved to `large`.
struct Total {
	SmallNumeric small;
	std::optional<OpenNumeric> large;

	void Add(const OpenNumeric &value) { large = large ? *large + value : value; }
	void Add(const SmallNumeric &value) {
		auto next = small;
		if (!TryAdd(next, value)) {
			Add(OpenOf(small.digits, small.scale));
			next = value;
		}
		small = next;
	}
	void Add(const Total &other) {
		Add(other.small);
		if (other.large) {
			Add(*other.large);
		}
	}
	OpenNumeric Value() const { return OpenOf(small.digits, small.scale) + large.value_or(OpenNumeric()); }
};

// The numbers of one group. Infinities and NaN are counted: they decide the result, whatever else there is.
struct Gathered {
	int64_t count = 0;
	int64_t nothing = 0;
	int64_t above = 0;
	int64_t below = 0;
	Total sum;
	Total squares;
	string extreme;
	// The same, where it fits.
	std::optional<SmallNumeric> small_extreme;

	void AddLarge(const OpenNumeric &value) {
		if (value.IsFinite()) {
			sum.Add(value);
		} else {
			nothing += value.kind == OpenNumeric::NOT_A_NUMBER;
			above += value.kind == OpenNumeric::INFINITE && !value.is_negative;
			below += value.kind == OpenNumeric::INFINITE && value.is_negative;
		}
	}

	bool IsFinite() const { return nothing + above + below == 0; }
	OpenNumeric Sum() const {
		if (IsFinite()) {
			return sum.Value();
		}
		return nothing > 0 || (above > 0 && below > 0) ? OpenNumeric::NaN() : OpenNumeric::Infinity(below > 0);
	}
};

// The engine moves states as bytes.
struct GroupState {
	Gathered *group;
};

struct OfNumbers {
	static bool IgnoreNull() { return true; }
	template <class STATE>
	static void Initialize(STATE &state) {
		state.group = nullptr;
	}
	template <class STATE>
	static void Destroy(STATE &state, AggregateInputData &) {
		delete state.group;
		state.group = nullptr;
	}
	template <class STATE>
	static Gathered &GroupOf(STATE &state) {
		if (!state.group) {
			state.group = new Gathered();
		}
		return *state.group;
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		if (!source.group) {
			return;
		}
		auto &into = GroupOf(target);
		into.count += source.group->count;
		into.nothing += source.group->nothing;
		into.above += source.group->above;
		into.below += source.group->below;
		into.sum.Add(source.group->sum);
		into.squares.Add(source.group->squares);
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &data, idx_t count) {
		for (idx_t i = 0; i < count; i++) {
			OP::template Operation<INPUT, STATE, OP>(state, input, data);
		}
	}
};

// Most sums fit here, and their groups need no memory of their own. The engine places states at multiples of eight
// bytes.
struct __attribute__((packed, aligned(8))) RunningSum {
	Wide digits;
	int64_t count;
	// What did not fit.
	Gathered *group;
	int scale;
};

template <bool IS_MEAN>
struct SumOfNumbers : public OfNumbers {
	template <class STATE>
	static void Initialize(STATE &state) {
		state = {};
	}
	static void Add(RunningSum &state, const SmallNumeric &value) {
		if (SmallNumeric sum{state.digits, state.scale}; TryAdd(sum, value)) {
			state.digits = sum.digits;
			state.scale = sum.scale;
		} else {
			GroupOf(state).sum.Add(value);
		}
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		state.count++;
		if (SmallNumeric value; ReadSmall(input, value)) {
			Add(state, value);
		} else {
			GroupOf(state).AddLarge(Stored(input));
		}
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &data) {
		target.count += source.count;
		Add(target, {source.digits, source.scale});
		OfNumbers::Combine<STATE, OP>(source, target, data);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		SmallNumeric small{state.digits, state.scale};
		if (state.count == 0) {
			data.ReturnNull();
		} else if (!state.group) {
			target = IS_MEAN ? KeepMean(data.result, small, state.count) : Keep(data.result, small);
		} else {
			auto sum = state.group->Sum() + OpenOf(small.digits, small.scale);
			target = Keep(data.result, IS_MEAN ? sum / OpenNumeric::Whole(state.count) : sum);
		}
	}
};

template <bool IS_SAMPLE, bool IS_ROOT>
struct SpreadOfNumbers : public OfNumbers {
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		auto &group = GroupOf(state);
		group.count++;
		if (SmallNumeric value; value.Read(View(input))) {
			if (auto square = value; TryMultiply(square, value)) {
				group.sum.Add(value);
				return group.squares.Add(square);
			}
		}
		auto value = Stored(input);
		group.AddLarge(value);
		if (value.IsFinite()) {
			group.squares.Add(value * value);
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		auto count = state.group ? state.group->count : 0;
		if (count <= (IS_SAMPLE ? 1 : 0)) {
			return data.ReturnNull();
		}
		auto &group = *state.group;
		target = Keep(data.result, group.IsFinite()
		                               ? SpreadOf(count, group.sum.Value(), group.squares.Value(), IS_SAMPLE, IS_ROOT)
		                               : OpenNumeric::NaN());
	}
};

template <bool IS_GREATEST>
struct ExtremeOfNumbers : public OfNumbers {
	static int CompareWithExtreme(const Gathered &group, const string_t &value) {
		if (SmallNumeric number; group.small_extreme && number.Read(View(value))) {
			if (auto extreme = *group.small_extreme; TryAlign(number, extreme)) {
				return number.digits < extreme.digits ? -1 : number.digits > extreme.digits;
			}
		}
		return CompareOpen(value, string_t(group.extreme));
	}
	static void Take(Gathered &group, const string_t &value) {
		auto order = group.count++ == 0 ? 0 : CompareWithExtreme(group, value);
		// Of equal numbers the last one, with its scale.
		if (IS_GREATEST ? order >= 0 : order <= 0) {
			group.extreme = View(value);
			SmallNumeric number;
			group.small_extreme = number.Read(group.extreme) ? std::optional(number) : std::nullopt;
		}
	}
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		Take(GroupOf(state), input);
	}
	template <class STATE, class OP>
	static void Combine(const STATE &source, STATE &target, AggregateInputData &) {
		if (source.group) {
			Take(GroupOf(target), string_t(source.group->extreme.data(), static_cast<uint32_t>(source.group->extreme.size())));
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (!state.group) {
			return data.ReturnNull();
		}
		target = StringVector::AddStringOrBlob(data.result, state.group->extreme);
	}
};

template <class OP, class STATE = GroupState>
void AddAggregate(Functions &functions, const char *name) {
	auto open = OpenType();
	auto function = AggregateFunction::UnaryAggregateDestructor<STATE, string_t, string_t, OP>(open, open);
	function.name = name;
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	function.SetBindCallback(BindOverScales);
	functions.Overload(function);
}

} // namespace

bool ReadsPacked(const AggregateFunction &function) {
	return function.update == AggregateFunction::UnaryScatterUpdate<RunningSum, string_t, SumOfNumbers<false>> ||
	       function.update == AggregateFunction::UnaryScatterUpdate<RunningSum, string_t, SumOfNumbers<true>>;
}

void AddOpenAggregates(Functions &functions) {
	AddSummands(functions);
	AddFixedPoint(functions);
	AddAggregate<SumOfNumbers<false>, RunningSum>(functions, "sum");
	AddAggregate<SumOfNumbers<true>, RunningSum>(functions, "avg");
	AddAggregate<ExtremeOfNumbers<false>>(functions, "min");
	AddAggregate<ExtremeOfNumbers<true>>(functions, "max");
	for (auto name : {"stddev", "stddev_samp"}) {
		AddAggregate<SpreadOfNumbers<true, true>>(functions, name);
	}
	AddAggregate<SpreadOfNumbers<false, true>>(functions, "stddev_pop");
	for (auto name : {"variance", "var_samp"}) {
		AddAggregate<SpreadOfNumbers<true, false>>(functions, name);
	}
	AddAggregate<SpreadOfNumbers<false, false>>(functions, "var_pop");
}

} // namespace lbx
