// Window functions of an id plan. The rows stay where they are: one sort gives their order, each function walks it, and
// writes its result to the row's own place. So all windows with that order share the sort, on any level.
//
// Events mostly lie in the order of their times already. Then a running aggregate, a row number, `lag` and `lead` need
// no sort: they pass over the rows once, with a state for each partition.
#include "run.hpp"
#include "../operators/sorted_rows.hpp"

namespace lbx::ids {

using namespace duckdb;

static SortedRows PositionsOf(const Rows &sorted) {
	return {sorted.of_inputs[0]->Data(), sorted.marks.Data(), sorted.count};
}

namespace {

using Output = Ordering::Output;

// Threads load an epoch side by side, and late files come last, so rows in time order form a few ascending runs.
constexpr idx_t RUNS_MAX = 1024, MERGES_PER_ROW = 4;

// The rows from 0 on by their values, peers in their own order. Null if the runs are too many, or overlap too much.
IdsPtr MergeRuns(Run &run, const Values &times) {
	const int64_t *first = times.Data<int64_t>(), *last = first + times.count;
	vector<idx_t> ends;
	for (auto next = first; next < last; ends.push_back(next - first)) {
		if (ends.size() == RUNS_MAX) {
			return nullptr;
		}
		next = std::is_sorted_until(next, last);
	}
	auto order = run.NewIds(times.count);
	uint32_t *rows = order->Data();
	std::iota(rows, rows + times.count, 0);
	auto is_earlier = [first](uint32_t a, uint32_t b) { return first[a] < first[b]; };
	for (idx_t i = 1, merged = 0; i < ends.size(); i++) {
		run.CheckInterrupt();
		auto middle = rows + ends[i - 1], from = std::upper_bound(rows, middle, *middle, is_earlier);
		auto to = std::lower_bound(middle, rows + ends[i], middle[-1], is_earlier);
		if ((merged += to - from) > MERGES_PER_ROW * times.count) {
			return nullptr;
		}
		std::inplace_merge(from, middle, to, is_earlier);
	}
	return order;
}

// Rows that nearly lie in the order of their only sort key. A sort gives the same order, also among peers.
struct StoredOrder {
	static std::optional<StoredOrder> Of(Run &run, const Relation &ordered) {
		bool is_reversed = ordered.kind == Relation::REVERSED;
		auto &sorted = is_reversed ? *ordered.inputs[0] : ordered;
		auto key = sorted.keys.size() == 1 && sorted.orders.size() == 1 ? sorted.orders[0].column : nullptr;
		if (!key || KindOf(key->type) != LBX_VALUE_INTEGER || !EqualsByBytes(key->type)) {
			return std::nullopt;
		}
		auto times = Widened(run, run.ValuesOf(*key));
		auto rows = times->presence ? nullptr : MergeRuns(run, *times);
		if (!rows) {
			return std::nullopt;
		}
		bool is_descending = sorted.orders[0].direction == OrderType::DESCENDING;
		return StoredOrder{run.IdsOf(*sorted.keys[0]), std::move(rows), std::move(times), is_descending != is_reversed};
	}

	// `add` takes a row and its partition, and so does `write` once all rows of its frame were added.
	template <class Add, class Write>
	void Pass(Output::End end, Add add, Write write) const {
		const uint32_t *numbers = partitions->Data(), *order = rows->Data();
		const int64_t *keys = times->Data<int64_t>();
		const int64_t count = times->count, step = is_backward ? -1 : 1, last = is_backward ? 0 : count - 1;
		for (int64_t at = count - 1 - last, written = at; at != last + step; at += step) {
			add(order[at], numbers[order[at]]);
			if (end == Output::ROW || at == last || keys[order[at + step]] != keys[order[at]]) {
				for (; written != at + step; written += step) {
					write(order[written], numbers[order[written]]);
				}
			}
		}
	}

	IdsPtr partitions, rows;
	ValuesPtr times;
	bool is_backward;
};

// Without `values` it counts the rows that are `given`, or all.
template <Output::Kind KIND, class T>
void AccumulateInOrder(Run &run, const StoredOrder &order, Output::End end, const int64_t *values, const uint8_t *given,
                       Values &result) {
	using State = std::conditional_t<KIND == Output::SUM, __int128, int64_t>;
	constexpr State INITIAL = SortedRows::INITIAL_STATE<KIND, State>;
	idx_t count = order.partitions->high + 1;
	auto state_array = run.Allocate<State>(count);
	auto set_array = run.Allocate<uint8_t>(count, true);
	auto presence = run.NewPresence(result.count);
	std::fill_n(state_array.Data(), count, INITIAL);
	auto add = [=, states = state_array.Data(), are_set = set_array.Data()](idx_t row, uint32_t partition) {
		bool is_valid = !given || given[row];
		states[partition] = SortedRows::Fold<KIND>(states[partition], is_valid, values ? values[row] : 0);
		are_set[partition] |= is_valid | (KIND == Output::COUNT);
	};
	auto write = [states = state_array.Data(), are_set = set_array.Data(), results = result.Data<T>(),
	              present = presence->Data()](idx_t row, uint32_t partition) {
		results[row] = T(states[partition]);
		present[row] = are_set[partition];
	};
	order.Pass(end, add, write);
	result.presence = memchr(presence->Data(), 0, result.count) ? std::move(presence) : nullptr;
}

// Null if the function needs a sort.
ValuesPtr ComputeInStoredOrder(Run &run, const Column &column) {
	auto kind = column.window.kind;
	bool is_number = kind == Output::ROW_NUMBER;
	bool is_running = is_number || (kind >= Output::COUNT && column.window.end != Output::PARTITION);
	auto order = is_running ? StoredOrder::Of(run, *column.of) : std::nullopt;
	if (!order) {
		return nullptr;
	}
	auto given = is_number ? nullptr : run.PresenceOf(*column.arguments[0]);
	auto values = kind > Output::COUNT ? Widened(run, run.ValuesOf(*column.arguments[0])) : nullptr;
	auto result = run.NewValues(column.type, order->times->count);
	WithWidth(result->Width(), [&](auto element) {
		using T = decltype(element);
		auto accumulate = kind == Output::SUM   ? AccumulateInOrder<Output::SUM, T>
		                  : kind == Output::MIN ? AccumulateInOrder<Output::MIN, T>
		                  : kind == Output::MAX ? AccumulateInOrder<Output::MAX, T>
		                                        : AccumulateInOrder<Output::COUNT, T>;
		accumulate(run, *order, is_number ? Output::ROW : column.window.end, values ? values->Data<int64_t>() : nullptr,
		           given ? given->Data() : nullptr, *result);
	});
	return result;
}

// Null unless the other row is a neighbour.
IdsPtr FindNeighboursInStoredOrder(Run &run, const Column &column) {
	bool is_neighbour =
		column.window.kind == Output::SHIFTED && (column.window.offset == 1 || column.window.offset == -1);
	auto order = is_neighbour ? StoredOrder::Of(run, *column.of) : std::nullopt;
	if (!order) {
		return nullptr;
	}
	order->is_backward ^= column.window.offset == 1;
	auto others = run.NewRows(order->times->count, order->times->count, true);
	auto latest = run.Allocate<uint32_t>(order->partitions->high + 1, true);
	order->Pass(
		Output::ROW, [](idx_t, uint32_t) {},
		[by_row = others->Data(), by_partition = latest.Data()](idx_t row, uint32_t partition) {
			by_row[row] = std::exchange(by_partition[partition], uint32_t(row + 1));
		});
	return others;
}

} // namespace

RowsPtr Sort(Run &run, const Relation &sorted) {
	// The kernels would leave a partition of peers alone, where a pass backwards reverses it.
	if (auto stored = StoredOrder::Of(run, sorted); stored && stored->is_backward) {
		SortKey ascending{sorted.orders[0].column, OrderType::ASCENDING, sorted.orders[0].nulls};
		return Reverse(run, *SortRows(run, {stored->partitions}, stored->times, &ascending, stored->times->count));
	}
	vector<IdsPtr> partition;
	for (auto key : sorted.keys) {
		partition.push_back(run.IdsOf(*key));
	}
	auto &orders = sorted.orders;
	auto is_number = [](const LogicalType &type) {
		return KindOf(type) == LBX_VALUE_REAL || (KindOf(type) == LBX_VALUE_INTEGER && EqualsByBytes(type));
	};
	auto first = !orders.empty() && is_number(orders[0].column->type) ? run.ValuesOf(*orders[0].column) : nullptr;
	auto rows = SortRows(run, partition, first, orders.data(), run.RowsOf(*sorted.inputs[0]).count);
	bool has_more = orders.size() > (first ? 1 : 0);
	if (!has_more && (!first || !first->presence)) {
		return rows;
	}
	vector<OrderModifiers> modifiers;
	vector<LogicalType> types;
	for (auto &order : orders) {
		modifiers.emplace_back(order.direction, order.nulls);
		types.push_back(order.column->type);
	}
	DataChunk keys;
	keys.Initialize(Allocator::DefaultAllocator(), types);
	vector<ValuesPtr> held(orders.size());
	PositionsOf(*rows).SettleTies(
		run.context, has_more, modifiers, [&](const uint32_t *tied, idx_t count) -> DataChunk & {
			auto wanted = run.NewRows(count, rows->count, false);
			std::copy_n(tied, count, wanted->Data());
			keys.Reset();
			for (idx_t i = 0; i < orders.size(); i++) {
				run.NoteValues(*orders[i].column, "ids have no order");
				(held[i] = run.ValuesAt(*orders[i].column, wanted))->Show(0, count, keys.data[i]);
			}
			keys.SetCardinality(count);
			return keys;
		});
	return rows;
}

// A row begins a partition or its peers where the one behind it did.
RowsPtr Reverse(Run &run, const Rows &sorted) {
	auto rows = make_shared_ptr<Rows>();
	auto count = rows->count = sorted.count;
	auto places = run.NewRows(count, count, false);
	std::reverse_copy(sorted.of_inputs[0]->Data(), sorted.of_inputs[0]->Data() + count, places->Data());
	rows->of_inputs[0] = std::move(places);
	rows->marks = run.Allocate<uint8_t>(count);
	if (count > 0) {
		rows->marks.Data()[0] = LBX_ROW_STARTS_GROUP | LBX_ROW_STARTS_PEERS;
		std::reverse_copy(sorted.marks.Data() + 1, sorted.marks.Data() + count, rows->marks.Data() + 1);
	}
	return rows;
}

IdsPtr FindOtherRows(Run &run, const Column &column) {
	if (auto neighbours = FindNeighboursInStoredOrder(run, column)) {
		return neighbours;
	}
	auto sorted = PositionsOf(run.RowsOf(*column.of));
	auto others = run.NewRows(sorted.count, sorted.count, column.window.kind == Ordering::Output::SHIFTED);
	auto by_row = others->Data() - 1;
	sorted.FindOtherRows(column.window, 0,
	                     [=](idx_t position, uint32_t other) { by_row[sorted.places[position]] = other; });
	return others;
}

ValuesPtr ComputeWindow(Run &run, const Column &column) {
	if (auto result = ComputeInStoredOrder(run, column)) {
		return result;
	}
	auto sorted = PositionsOf(run.RowsOf(*column.of));
	auto places = sorted.places;
	auto result = run.NewValues(column.type, sorted.count);
	if (column.arguments.empty()) {
		auto by_row = result->Data<int64_t>() - 1;
		sorted.Number(column.window.kind, [=](idx_t position, int64_t number) { by_row[places[position]] = number; });
		return result;
	}
	auto &argument = *column.arguments[0];
	auto given = run.PresenceOf(argument);
	auto values = column.window.kind == Ordering::Output::COUNT ? nullptr : Widened(run, run.ValuesOf(argument));
	// The ends of partitions are mispredicted, so the processor does not read ahead by itself.
	auto ahead = [places, last = sorted.count - 1](idx_t position) { return places[MinValue(position + 24, last)]; };
	auto read = [places, ahead, present = given ? given->Data() - 1 : nullptr,
	             integers = values ? values->Data<int64_t>() - 1 : nullptr](idx_t position, int64_t &value) {
		__builtin_prefetch(integers ? integers + ahead(position) : nullptr);
		value = integers ? integers[places[position]] : 0;
		return !present || present[places[position]];
	};
	auto presence = run.NewPresence(sorted.count);
	WithWidth(result->Width(), [&](auto element) {
		using T = decltype(element);
		sorted.Accumulate(column.window, read,
		                  [places, ahead, by_row = result->Data<T>() - 1,
		                   present = presence->Data() - 1](idx_t position, auto state, bool is_set) {
							  __builtin_prefetch(by_row + ahead(position), 1);
							  by_row[places[position]] = T(state);
							  present[places[position]] = is_set;
						  });
	});
	result->presence = memchr(presence->Data(), 0, sorted.count) ? std::move(presence) : nullptr;
	return result;
}

} // namespace lbx::ids
