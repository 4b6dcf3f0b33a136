// Window functions of an id plan. The rows stay where they are: one sort gives their order, each function walks it, and
// writes its result to the row's own place. So all windows with that order share the sort, on any level.
#include "run.hpp"
#include "../operators/sorted_rows.hpp"

namespace lbx::ids {

using namespace duckdb;

static SortedRows PositionsOf(const Rows &sorted) {
	return {sorted.of_inputs[0]->Data(), sorted.marks.Data(), sorted.count};
}

RowsPtr Sort(Run &run, const Relation &sorted) {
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
	auto sorted = PositionsOf(run.RowsOf(*column.of));
	auto others = run.NewRows(sorted.count, sorted.count, column.window.kind == Ordering::Output::SHIFTED);
	auto by_row = others->Data() - 1;
	sorted.FindOtherRows(column.window, 0,
	                     [=](idx_t position, uint32_t other) { by_row[sorted.places[position]] = other; });
	return others;
}

ValuesPtr ComputeWindow(Run &run, const Column &column) {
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
