// Aggregates of numeric without a precision: exact, with as many digits as PostgreSQL shows. As long as sums fit into 128 bits they are kept there.
#include "open_type.hpp"

namespace lbx {

using namespace duckdb;

namespace {

// The numbers of one group. Infinities and NaN are counted: they decide the result, whatever else there is.
struct Gathered {
	int64_t count = 0;
	int64_t nothing = 0;
	int64_t above = 0;
	int64_t below = 0;
	SmallNumeric small;
	OpenNumeric sum;
	OpenNumeric squares;
	string extreme;

	void AddLarge(const OpenNumeric &value) {
		if (value.IsFinite()) {
			sum = sum + value;
		} else {
			nothing += value.kind == OpenNumeric::NOT_A_NUMBER;
			above += value.kind == OpenNumeric::INFINITE && !value.is_negative;
			below += value.kind == OpenNumeric::INFINITE && value.is_negative;
		}
	}

	void Add(const string_t &text) {
		SmallNumeric value;
		auto next = small;
		if (value.Read(View(text))) {
			auto scale = std::max(value.scale, next.scale);
			if (value.Raise(scale) && next.Raise(scale) && !__builtin_add_overflow(next.digits, value.digits, &next.digits)) {
				small = next;
				return;
			}
		}
		AddLarge(Stored(text));
	}

	OpenNumeric Small() const {
		auto magnitude = small.digits < 0 ? 0 - static_cast<unsigned __int128>(small.digits) : static_cast<unsigned __int128>(small.digits);
		return OpenNumeric(Natural(magnitude), small.scale, small.digits < 0);
	}

	bool IsFinite() const { return nothing + above + below == 0; }
	OpenNumeric Sum() const {
		if (IsFinite()) {
			return sum + Small();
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
		into.sum = into.sum + source.group->sum + source.group->Small();
		into.squares = into.squares + source.group->squares;
	}
	template <class INPUT, class STATE, class OP>
	static void ConstantOperation(STATE &state, const INPUT &input, AggregateUnaryInput &data, idx_t count) {
		for (idx_t i = 0; i < count; i++) {
			OP::template Operation<INPUT, STATE, OP>(state, input, data);
		}
	}
};

template <bool IS_MEAN>
struct SumOfNumbers : public OfNumbers {
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		auto &group = GroupOf(state);
		group.count++;
		group.Add(input);
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		if (!state.group) {
			return data.ReturnNull();
		}
		auto sum = state.group->Sum();
		target = Keep(data.result, IS_MEAN ? sum / OpenNumeric::Whole(state.group->count) : sum);
	}
};

template <bool IS_SAMPLE, bool IS_ROOT>
struct SpreadOfNumbers : public OfNumbers {
	template <class INPUT, class STATE, class OP>
	static void Operation(STATE &state, const INPUT &input, AggregateUnaryInput &) {
		auto &group = GroupOf(state);
		auto value = Stored(input);
		group.count++;
		group.AddLarge(value);
		if (value.IsFinite()) {
			group.squares = group.squares + value * value;
		}
	}
	template <class T, class STATE>
	static void Finalize(STATE &state, T &target, AggregateFinalizeData &data) {
		auto count = state.group ? state.group->count : 0;
		if (count <= (IS_SAMPLE ? 1 : 0)) {
			return data.ReturnNull();
		}
		auto &group = *state.group;
		target = Keep(data.result, group.IsFinite() ? SpreadOf(count, group.sum, group.squares, IS_SAMPLE, IS_ROOT) : OpenNumeric::NaN());
	}
};

template <bool IS_GREATEST>
struct ExtremeOfNumbers : public OfNumbers {
	static void Take(Gathered &group, const string_t &value) {
		auto order = group.count++ == 0 ? 0 : CompareOpen(value, string_t(group.extreme.data(), static_cast<uint32_t>(group.extreme.size())));
		// Of equal numbers the last one, with its scale.
		if (IS_GREATEST ? order >= 0 : order <= 0) {
			group.extreme = value.GetString();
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

template <class OP>
void AddAggregate(Functions &functions, const char *name) {
	auto open = OpenType();
	auto function = AggregateFunction::UnaryAggregateDestructor<GroupState, string_t, string_t, OP>(open, open);
	function.name = name;
	function.SetOrderDependent(AggregateOrderDependent::NOT_ORDER_DEPENDENT);
	function.SetBindCallback(BindOverScales);
	functions.Overload(function);
}

} // namespace

void AddOpenAggregates(Functions &functions) {
	AddAggregate<SumOfNumbers<false>>(functions, "sum");
	AddAggregate<SumOfNumbers<true>>(functions, "avg");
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
