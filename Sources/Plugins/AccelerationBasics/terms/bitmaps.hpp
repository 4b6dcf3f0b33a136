// Roaring bitmaps of distinct values, as partials hold them: serialized.
#pragma once
#include "aggregate.hpp"

#include <roaring/roaring.h>

namespace lbx {

inline string_t Serialized(const roaring_bitmap_t *bitmap, Vector &owner) {
	auto bytes = duckdb::StringVector::EmptyString(owner, roaring_bitmap_portable_size_in_bytes(bitmap));
	roaring_bitmap_portable_serialize(bitmap, bytes.GetDataWriteable());
	bytes.Finalize();
	return bytes;
}

// The kernels count a group's values over all rows at once, and give that number in the place of its only bitmap. No
// serialized bitmap has this size.
constexpr idx_t COUNTED_SET_BYTES = 9;
inline string_t CountedSet(uint64_t count) {
	char bytes[COUNTED_SET_BYTES] = {};
	memcpy(bytes, &count, sizeof(count));
	return string_t(bytes, COUNTED_SET_BYTES);
}

// Plain data, as the state of DuckDB's aggregates must be: it starts as zeros, and its owner calls Free.
struct UnionState {
	roaring_bitmap_t *bitmap;
	idx_t bytes_seen, counted;

	void Add(const roaring_bitmap_t *other, idx_t bytes) {
		bitmap = bitmap ? bitmap : roaring_bitmap_create();
		bytes_seen += bytes;
		// Bitsets merge fastest, and take 8 KB for each range of 65,536 values: only large groups get them.
		bool is_dense = bytes_seen > 512 * idx_t(bitmap->high_low_container.size);
		roaring_bitmap_lazy_or_inplace(bitmap, other, is_dense);
	}

	void Add(const string_t &bytes) {
		if (bytes.GetSize() == COUNTED_SET_BYTES) {
			counted += duckdb::Load<uint64_t>(duckdb::const_data_ptr_cast(bytes.GetData()));
			return;
		}
		auto other = roaring_bitmap_portable_deserialize_safe(bytes.GetData(), bytes.GetSize());
		if (!other) {
			throw duckdb::OutOfMemoryException("no memory for a bitmap of distinct values");
		}
		Add(other, bytes.GetSize());
		roaring_bitmap_free(other);
	}

	void Free() {
		if (bitmap) {
			roaring_bitmap_free(bitmap);
		}
	}
};

} // namespace lbx
