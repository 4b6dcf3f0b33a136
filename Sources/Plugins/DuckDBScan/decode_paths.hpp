// One value of each row's list, found in the encoded column: labels are compared by their dictionary codes, and only
// the element that is found is decoded.
#pragma once
#include "decode.hpp"

namespace lbx {

// A NULL list gives NULL, and so does a missing element. No path fails.
struct ListPath {
	enum Kind {
		// The element at `selector`, which counts from 1, or from the end if it is negative.
		ELEMENT,
		// The element of `values` at the first position at which `list` has `selector`.
		ENTRY,
		// How often `list` has `selector`, as a BIGINT.
		MATCHES
	} kind;
	duckdb::Value selector;
	column_t list, values;

	// Where the path leads in a list, counted from 0; for MATCHES the count. `is_label` tests the element at an offset.
	// It is `NONE` if the list has no such element.
	static constexpr idx_t NONE = ~idx_t(0);
	template <class Test>
	static idx_t Search(Kind kind, duckdb::list_entry_t list, const Test &is_label) {
		idx_t count = 0;
		for (idx_t i = 0; i < list.length; i++) {
			count += is_label(list.offset + i);
			if (kind == ENTRY && count > 0) {
				return i;
			}
		}
		return kind == ENTRY ? NONE : count;
	}
	static idx_t Position(int64_t selector, idx_t length) {
		auto place = selector < 0 ? length + idx_t(selector) : idx_t(selector) - 1;
		return place < length ? place : NONE;
	}
};

// For each of the labels, whether it equals `wanted`.
std::vector<uint8_t> CompareLabels(Vector &labels, idx_t count, const duckdb::Value &wanted);

// As Decode, for at most a vector of rows. The path's columns have been verified.
void DecodePath(const Snapshot &snapshot, idx_t group, const ListPath &path, const Slice &slice, Vector &result);

} // namespace lbx
