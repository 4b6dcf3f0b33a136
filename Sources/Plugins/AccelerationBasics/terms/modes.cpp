// The most frequent value, from partials that are also grouped by it. Of equally frequent ones it is the first in the
// call's order, as in PostgreSQL.
#include "aggregate.hpp"

#include "duckdb/function/create_sort_key.hpp"

namespace lbx {
using namespace duckdb;

namespace {

const OrderModifiers MODE_ORDER(OrderType::ASCENDING, OrderByNullType::NULLS_LAST);

// A list in the aggregate's arena, which counts against the memory limit. A value may occur several times.
struct CountedValues {
	struct Entry {
		string_t sort_key;
		int64_t count;
		Entry *next;
	} * first;
	bool is_descending;

	void Add(ArenaAllocator &arena, string_t key, int64_t count) {
		if (!key.IsInlined()) {
			auto bytes = memcpy(arena.Allocate(key.GetSize()), key.GetData(), key.GetSize());
			key = string_t(static_cast<const char *>(bytes), key.GetSize());
		}
		first = new (arena.AllocateAligned(sizeof(Entry))) Entry{key, count, first};
	}
};

struct Mode {
	static void Initialize(CountedValues &state) { state = {}; }

	// The inputs are the value, its count, and whether the order is descending.
	static void Update(Vector inputs[], AggregateInputData &data, idx_t, Vector &states, idx_t count) {
		Vector keys(LogicalType::BLOB, count);
		CreateSortKeyHelpers::CreateSortKeyWithValidity(inputs[0], keys, MODE_ORDER, count);
		keys.Flatten(count);
		Integers counts(inputs[1], count), directions(inputs[2], count), addresses(states, count);
		for (idx_t row = 0; row < count; row++) {
			if (!FlatVector::IsNull(keys, row) && !counts.IsNull(row) && counts[row] > 0) {
				auto &state = *reinterpret_cast<CountedValues *>(addresses[row]);
				state.Add(data.allocator, FlatVector::GetData<string_t>(keys)[row], counts[row]);
				state.is_descending = directions[row];
			}
		}
	}

	template <class, class>
	static void Combine(const CountedValues &source, CountedValues &target, AggregateInputData &data) {
		for (auto entry = source.first; entry; entry = entry->next) {
			target.Add(data.allocator, entry->sort_key, entry->count);
		}
		target.is_descending |= source.is_descending;
	}

	template <class>
	static void Finalize(CountedValues &state, AggregateFinalizeData &data) {
		std::map<string_t, __int128> totals;
		for (auto entry = state.first; entry; entry = entry->next) {
			totals[entry->sort_key] += entry->count;
		}
		if (totals.empty()) {
			return data.ReturnNull();
		}
		auto is_rarer = [](auto &a, auto &b) { return a.second < b.second; };
		auto best = state.is_descending ? std::max_element(totals.rbegin(), totals.rend(), is_rarer)->first
		                                : std::max_element(totals.begin(), totals.end(), is_rarer)->first;
		CreateSortKeyHelpers::DecodeSortKey(best, data.result, data.result_idx, MODE_ORDER);
	}
};

} // namespace

AggregateFunction ModeFunction() {
	AggregateFunction function(
		"lbx_mode", {LogicalType::ANY, LogicalType::BIGINT, LogicalType::BOOLEAN}, LogicalType::ANY,
		AggregateFunction::StateSize<CountedValues>, AggregateFunction::StateInitialize<CountedValues, Mode>,
		Mode::Update, AggregateFunction::StateCombine<CountedValues, Mode>,
		AggregateFunction::StateVoidFinalize<CountedValues, Mode>, FunctionNullHandling::SPECIAL_HANDLING);
	function.bind = [](ClientContext &, AggregateFunction &own, vector<Bound> &arguments) -> unique_ptr<FunctionData> {
		if (!EqualsByBytes(arguments[0]->return_type)) {
			throw BinderException("lbx_mode is part of plans, and does not take this type");
		}
		own.SetReturnType(own.arguments[0] = arguments[0]->return_type);
		return nullptr;
	};
	return function;
}

bool CanMergeMode(const BoundAggregateExpression &call) {
	if (call.IsDistinct() || call.children.size() != 1 || !EqualsByBytes(call.return_type) ||
	    call.children[0]->return_type != call.return_type) {
		return false;
	}
	return !call.order_bys || call.order_bys->orders[0].expression->Equals(*call.children[0]);
}

Bound MergeMode(const BoundAggregateExpression &call, Bound value, Bound count) {
	auto function = ModeFunction();
	function.SetReturnType(function.arguments[0] = call.return_type);
	bool is_descending = call.order_bys && call.order_bys->orders[0].type == OrderType::DESCENDING;
	auto arguments = Arguments(std::move(value), std::move(count),
	                           make_uniq<BoundConstantExpression>(Value::BOOLEAN(is_descending)));
	return make_uniq<BoundAggregateExpression>(std::move(function), std::move(arguments), nullptr, nullptr,
	                                           AggregateType::NON_DISTINCT);
}

} // namespace lbx
