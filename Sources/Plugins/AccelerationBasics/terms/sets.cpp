// The kernels' sets of distinct integers as Roaring bitmaps, which other workers can merge. A dense set is written
// straight in the portable format (github.com/RoaringBitmap/RoaringFormatSpec), without runs:
//
//   u32 cookie, u32 containers; for each u16 high half, u16 values - 1; for each u32 offset; then for each its sorted
//   low halves if it has at most 4,096, and otherwise 65,536 bits
#include "bitmaps.hpp"

#include <map>

namespace lbx {
using namespace duckdb;

namespace {

constexpr uint32_t COOKIE_WITHOUT_RUNS = 12346;
constexpr int64_t CONTAINER_WORDS = 1024, ARRAY_VALUES_MAX = 4096;

template <class T>
void AppendBytes(string &bytes, T value) {
	bytes.append(const_char_ptr_cast(&value), sizeof(value));
}

struct Container {
	int64_t values = 0;
	string bytes;
};

// Of the 65,536 bits from bit `start` on, which may lie partly outside the words.
Container ContainerOf(const uint64_t *words, int64_t count, int64_t start) {
	auto word_at = [&](int64_t index) { return index >= 0 && index < count ? words[index] : 0; };
	int64_t first = start >> 6, shift = start & 63;
	uint64_t own[CONTAINER_WORDS];
	Container container;
	for (int64_t i = 0; i < CONTAINER_WORDS; i++) {
		own[i] = word_at(first + i) >> shift | (shift ? word_at(first + i + 1) << (64 - shift) : 0);
		container.values += __builtin_popcountll(own[i]);
	}
	if (container.values > ARRAY_VALUES_MAX) {
		container.bytes.assign(const_char_ptr_cast(own), sizeof(own));
		return container;
	}
	for (int64_t i = 0; i < CONTAINER_WORDS; i++) {
		for (auto word = own[i]; word; word &= word - 1) {
			AppendBytes(container.bytes, uint16_t(i * 64 + __builtin_ctzll(word)));
		}
	}
	return container;
}

// Bit 0 stands for `first`. Values wrap around at 2^32.
string SerializeDense(const uint64_t *words, int64_t count, uint32_t first) {
	std::map<uint16_t, Container> containers;
	for (int64_t start = -int64_t(first & 0xFFFF); start < count * 64; start += CONTAINER_WORDS * 64) {
		if (auto container = ContainerOf(words, count, start); container.values > 0) {
			containers.emplace(uint16_t((first + start) >> 16), std::move(container));
		}
	}
	string bytes;
	AppendBytes(bytes, COOKIE_WITHOUT_RUNS);
	AppendBytes(bytes, uint32_t(containers.size()));
	for (auto &[high, container] : containers) {
		AppendBytes(bytes, high);
		AppendBytes(bytes, uint16_t(container.values - 1));
	}
	auto offset = bytes.size() + sizeof(uint32_t) * containers.size();
	for (auto &[high, container] : containers) {
		AppendBytes(bytes, uint32_t(offset));
		offset += container.bytes.size();
	}
	for (auto &[high, container] : containers) {
		bytes += container.bytes;
	}
	return bytes;
}

} // namespace

void WriteSets(const lbx_kernel_result &column, idx_t count, Vector &result) {
	auto sets = FlatVector::GetData<string_t>(result);
	for (idx_t row = 0; row < count; row++) {
		auto [address, size] = column.values[row];
		if (auto first = column.extras[row]; first >= 0) {
			auto bytes = SerializeDense(reinterpret_cast<const uint64_t *>(address), size, uint32_t(first));
			sets[row] = StringVector::AddStringOrBlob(result, bytes);
			continue;
		}
		// A bitmap appends ascending values, and searches for all others.
		auto listed = reinterpret_cast<const uint32_t *>(address);
		std::vector<uint32_t> values(listed, listed + size);
		std::sort(values.begin(), values.end());
		std::unique_ptr<roaring_bitmap_t, decltype(&roaring_bitmap_free)> bitmap(
			roaring_bitmap_of_ptr(values.size(), values.data()), roaring_bitmap_free);
		sets[row] = Serialized(bitmap.get(), result);
	}
}

} // namespace lbx
