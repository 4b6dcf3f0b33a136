#include "sorted_rows.hpp"
#include "Plugins/AccelerationBasics/lookups/collector.hpp"

namespace lbx {

using namespace duckdb;

// Each place with bytes that sort as all keys together do.
static std::vector<std::pair<string_t, uint32_t>> SortKeys(const std::vector<uint32_t> &wanted,
                                                           const vector<OrderModifiers> &modifiers,
                                                           const SortedRows::KeyReader &read, StringHeap &heap,
                                                           Reservation &scratch) {
	std::vector<std::pair<string_t, uint32_t>> keyed;
	for (idx_t first = 0; first < wanted.size(); first += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, wanted.size() - first);
		Vector bytes(LogicalType::BLOB);
		CreateSortKeyHelpers::CreateSortKey(read(&wanted[first], count), modifiers, bytes);
		bytes.Flatten(count);
		auto before = heap.AllocationSize();
		for (idx_t row = 0; row < count; row++) {
			auto &key = FlatVector::GetData<string_t>(bytes)[row];
			keyed.emplace_back(key.IsInlined() ? key : heap.AddBlob(key), wanted[first + row]);
		}
		scratch.Add(heap.AllocationSize() - before + 2 * count * sizeof(keyed[0]));
	}
	return keyed;
}

void SortedRows::SettleTies(ClientContext &context, bool has_more, const vector<OrderModifiers> &modifiers,
                            const KeyReader &read) const {
	std::vector<uint32_t> tied, tied_places;
	for (idx_t first = 0, end; first < count; first = end) {
		end = EndOf(first, LBX_ROW_STARTS_PEERS);
		bool is_open = end - first > 1 && (has_more || marks[first] & LBX_ROW_IS_AMBIGUOUS);
		for (auto row = first; is_open && row < end; row++) {
			tied.push_back(row);
			tied_places.push_back(places[row]);
		}
	}
	if (tied.empty()) {
		return;
	}
	Reservation scratch(context);
	StringHeap heap;
	auto keyed = SortKeys(tied_places, modifiers, read, heap, scratch);
	for (idx_t first = 0, end; first < tied.size(); first = end) {
		end = first + EndOf(tied[first], LBX_ROW_STARTS_PEERS) - tied[first];
		std::stable_sort(keyed.begin() + first, keyed.begin() + end, [&](auto &a, auto &b) {
			return context.interrupted ? throw InterruptException() : a.first < b.first;
		});
		for (auto i = first; i < end; i++) {
			places[tied[i]] = keyed[i].second;
			marks[tied[i]] |= i > first && keyed[i].first != keyed[i - 1].first ? LBX_ROW_STARTS_PEERS : 0;
		}
	}
}

} // namespace lbx
