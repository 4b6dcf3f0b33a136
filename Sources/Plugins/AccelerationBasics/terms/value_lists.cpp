// One holder's values of a group, for a distinct count or a quantile over a spread dataset. Each is a blob:
//
//   distinct values   each once: 8 or 16 bytes, or a text as u32 length and its bytes
//   counted values    pairs of varints, in any order: the zigzag distance from the value before, and how often it
//   occurs.
//                     A double is its sort key: its bits, with all but the sign inverted if it is negative
#include "kernel_plan.hpp"

#include "duckdb/common/types/hash.hpp"
#include "duckdb/storage/buffer_manager.hpp"

#include <cmath>
#include <numeric>

namespace lbx {
using namespace duckdb;

namespace {

// 0 for texts.
idx_t ListedWidth(const LogicalType &input) {
	return KindOf(input) == LBX_VALUE_TEXT ? 0 : KindOf(input) == LBX_VALUE_WIDE ? 16 : 8;
}

template <idx_t WIDTH>
idx_t EntrySize(const_data_ptr_t entry) {
	return WIDTH ? WIDTH : sizeof(uint32_t) + Load<uint32_t>(entry);
}

template <idx_t WIDTH>
hash_t EntryHash(const_data_ptr_t entry) {
	if (WIDTH == 0) {
		return Hash(const_char_ptr_cast(entry), EntrySize<WIDTH>(entry));
	}
	auto low = MurmurHash64(Load<uint64_t>(entry));
	return WIDTH == 8 ? low : MurmurHash64(low ^ Load<uint64_t>(entry + 8));
}

template <idx_t WIDTH>
idx_t EntryCount(const string_t &list) {
	idx_t count = WIDTH ? list.GetSize() / MaxValue<idx_t>(WIDTH, 1) : 0;
	for (idx_t at = 0; WIDTH == 0 && at < list.GetSize(); count++) {
		at += EntrySize<WIDTH>(const_data_ptr_cast(list.GetData()) + at);
	}
	return count;
}

// Open addressing over the entries where they lie. The last list is only looked up, since it has no duplicates.
template <idx_t WIDTH>
idx_t CountEntries(ClientContext &context, const vector<string_t> &lists) {
	constexpr idx_t BATCH = 32;
	// A slot is an entry's address, and in the bits that no address uses a part of its hash.
	constexpr uint64_t ADDRESS_MASK = (uint64_t(1) << 56) - 1;
	idx_t stored = 0, distinct = 0;
	for (idx_t i = 0; i + 1 < lists.size(); i++) {
		stored += EntryCount<WIDTH>(lists[i]);
	}
	if (stored == 0) {
		return lists.empty() ? 0 : EntryCount<WIDTH>(lists.back());
	}
	auto size = NextPowerOfTwo(stored + stored / 2 + 1);
	auto memory = BufferAllocator::Get(context).Allocate(size * sizeof(uint64_t));
	auto slots = static_cast<uint64_t *>(memset(memory.get(), 0, size * sizeof(uint64_t)));
	auto add = [&](const_data_ptr_t entry, hash_t hash, bool stores) {
		auto place = hash & (size - 1);
		for (; slots[place]; place = (place + 1) & (size - 1)) {
			auto known = reinterpret_cast<const_data_ptr_t>(slots[place] & ADDRESS_MASK);
			if ((slots[place] ^ hash) <= ADDRESS_MASK && EntrySize<WIDTH>(known) == EntrySize<WIDTH>(entry) &&
			    memcmp(known, entry, EntrySize<WIDTH>(entry)) == 0) {
				return;
			}
		}
		slots[place] = stores ? (hash & ~ADDRESS_MASK) | reinterpret_cast<uint64_t>(entry) : 0;
		distinct++;
	};
	for (auto &list : lists) {
		if (context.interrupted) {
			throw InterruptException();
		}
		bool stores = &list != &lists.back();
		for (auto at = const_data_ptr_cast(list.GetData()), end = at + list.GetSize(); at < end;) {
			std::pair<const_data_ptr_t, hash_t> batch[BATCH];
			idx_t count = 0;
			for (; count < BATCH && at < end; at += EntrySize<WIDTH>(at), count++) {
				batch[count] = {at, EntryHash<WIDTH>(at)};
				__builtin_prefetch(slots + (batch[count].second & (size - 1)));
			}
			for (idx_t i = 0; i < count; i++) {
				add(batch[i].first, batch[i].second, stores);
			}
		}
	}
	return distinct;
}

data_ptr_t PutVarint(data_ptr_t at, uint64_t number) {
	for (; number > 0x7F; number >>= 7) {
		*at++ = uint8_t(number | 0x80);
	}
	*at++ = uint8_t(number);
	return at;
}

uint64_t TakeVarint(const_data_ptr_t &at) {
	uint64_t number = 0;
	for (int shift = 0; number |= uint64_t(*at & 0x7F) << shift, *at++ & 0x80;) {
		shift += 7;
	}
	return number;
}

struct CountedValue {
	int64_t value, count;
};

// The value at a rank, from 0, among the counted ones. Reorders them.
int64_t SelectCounted(std::vector<CountedValue> &values, int64_t rank) {
	auto begin = values.begin(), end = values.end();
	auto precedes = [](auto &a, auto &b) { return a.value < b.value; };
	while (end - begin > 1) {
		auto middle = begin + (end - begin) / 2;
		std::nth_element(begin, middle, end, precedes);
		int64_t below = 0;
		std::for_each(begin, middle, [&](auto &own) { below += own.count; });
		(rank < below ? end : begin) = middle;
		rank -= rank < below ? 0 : below;
	}
	return begin->value;
}

std::pair<int64_t, int64_t> SelectNeighbours(std::vector<CountedValue> &values, int64_t first, int64_t second) {
	auto precedes = [](auto &a, auto &b) { return a.value < b.value; };
	auto [lowest, highest] = std::minmax_element(values.begin(), values.end(), precedes);
	auto least = lowest->value;
	auto span = uint64_t(highest->value) - uint64_t(least);
	if (span >= 8 * values.size()) {
		auto low = SelectCounted(values, first);
		return {low, first == second ? low : SelectCounted(values, second)};
	}
	std::vector<int64_t> ends(span + 1);
	for (auto &own : values) {
		ends[own.value - least] += own.count;
	}
	std::partial_sum(ends.begin(), ends.end(), ends.begin());
	auto at = [&](int64_t rank) { return least + (std::upper_bound(ends.begin(), ends.end(), rank) - ends.begin()); };
	return {at(first), at(second)};
}

} // namespace

void WriteDistinctValues(const lbx_kernel_result &column, idx_t count, const LogicalType &input, Vector &result) {
	auto width = ListedWidth(input);
	for (idx_t row = 0; row < count; row++) {
		auto values = reinterpret_cast<const lbx_kernel_value *>(column.values[row].low);
		auto end = values + column.values[row].high;
		auto size = (end - values) * (width ? width : sizeof(uint32_t));
		for (auto value = values; width == 0 && value < end; value++) {
			size += value->high;
		}
		if (size > INT32_MAX) {
			throw InvalidInputException("LBX-5005: a group has too many distinct values to send to another worker");
		}
		auto &list = FlatVector::GetData<string_t>(result)[row] = StringVector::EmptyString(result, size);
		auto at = data_ptr_cast(list.GetDataWriteable());
		for (auto value = values; value < end; value++) {
			if (width == 0) {
				Store(uint32_t(value->high), at);
				at = std::copy_n(reinterpret_cast<const_data_ptr_t>(value->low), value->high, at + sizeof(uint32_t));
			} else {
				width == 8 ? Store(value->low, at) : Store(*value, at);
				at += width;
			}
		}
		list.Finalize();
	}
}

idx_t CountDistinctValues(ClientContext &context, const vector<string_t> &lists, const LogicalType &input) {
	switch (ListedWidth(input)) {
	case 8:
		return CountEntries<8>(context, lists);
	case 16:
		return CountEntries<16>(context, lists);
	default:
		return CountEntries<0>(context, lists);
	}
}

void WriteValueCounts(const lbx_kernel_result &column, idx_t count, Vector &result) {
	// Of a 64-bit distance and a 32-bit count.
	constexpr idx_t PAIR_BYTES_MAX = 15;
	std::vector<data_t> bytes;
	for (idx_t row = 0; row < count; row++) {
		auto [address, size] = column.values[row];
		bytes.resize(MaxValue<idx_t>(bytes.size(), size * PAIR_BYTES_MAX + 1));
		auto at = bytes.data();
		uint64_t before = 0;
		auto put = [&](uint64_t value, uint32_t times) {
			auto distance = value - std::exchange(before, value);
			at = PutVarint(PutVarint(at, distance << 1 ^ uint64_t(int64_t(distance) >> 63)), times);
		};
		auto first = Load<uint64_t>(const_data_ptr_cast(&column.extras[2 * row + 1]));
		for (idx_t i = 0; i < size; i++) {
			if (column.extras[2 * row] < 0) {
				put(reinterpret_cast<const uint64_t *>(address)[i], 1);
			} else if (auto times = reinterpret_cast<const uint32_t *>(address)[i]) {
				put(first + i, times);
			}
		}
		if (at - bytes.data() > INT32_MAX) {
			throw InvalidInputException("LBX-5005: a group has too many values to send to another worker");
		}
		FlatVector::GetData<string_t>(result)[row] =
			StringVector::AddStringOrBlob(result, string_t(const_char_ptr_cast(bytes.data()), at - bytes.data()));
	}
}

// The ranks are those of `ranks(among:)` in the kernels' Quantile.swift, and so DuckDB's.
std::optional<QuantileNeighbours> FindQuantile(const vector<string_t> &lists, const lbx_kernel_quantile &quantile,
                                               const LogicalType &input) {
	std::vector<CountedValue> values;
	int64_t total = 0;
	for (auto &list : lists) {
		uint64_t value = 0;
		for (auto at = const_data_ptr_cast(list.GetData()), end = at + list.GetSize(); at < end;) {
			auto distance = TakeVarint(at);
			value += distance >> 1 ^ (0 - (distance & 1));
			total += values.emplace_back(CountedValue{int64_t(value), int64_t(TakeVarint(at))}).count;
		}
	}
	if (total == 0) {
		return {};
	}
	auto place = double(total - 1) * quantile.fraction;
	int64_t first = std::floor(place), second = std::ceil(place);
	auto weight = quantile.is_discrete ? 0 : place - double(first);
	if (quantile.is_discrete) {
		auto scaled = double(total) * quantile.fraction;
		int64_t after = quantile.denominator != 0
		                    ? __int128(total) * (quantile.denominator - quantile.numerator) / quantile.denominator
		                    : int64_t(std::floor(double(total) - scaled));
		first = second = MaxValue<int64_t>(1, total - after) - 1;
	}
	if (quantile.is_descending) {
		std::tie(first, second) = std::pair(total - 1 - first, total - 1 - second);
	}
	auto bits = [&](int64_t key) {
		return uint64_t(KindOf(input) == LBX_VALUE_REAL && key < 0 ? key ^ INT64_MAX : key);
	};
	auto neighbours = SelectNeighbours(values, first, second);
	return QuantileNeighbours{{bits(neighbours.first), bits(neighbours.second)}, weight};
}

} // namespace lbx
