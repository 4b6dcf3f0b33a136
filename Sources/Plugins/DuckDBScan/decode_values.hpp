// The loops of decoding, over raw memory.
#pragma once
#include "decode.hpp"

#include <optional>

namespace lbx {

inline bool IsValid(const lbx_column &column, idx_t row) {
	return !column.validity || (column.validity[row >> 6] >> (row & 63)) & 1;
}

// LBX_LIST: where the row's elements are in the child.
inline duckdb::list_entry_t ElementsOf(const lbx_column &lists, idx_t row) {
	auto offsets = static_cast<const uint32_t *>(lists.data);
	if (lists.dictionary_count > 0) {
		offsets = lists.dictionary_offsets;
		row = static_cast<const uint16_t *>(lists.data)[row];
	}
	return {offsets[row], offsets[row + 1] - offsets[row]};
}

// LBX_PLAIN, copied.
void CopyPlain(const lbx_column &column, const Slice &slice, void *target);
// LBX_STRINGS of a column of `rows` values: string_t's that point into the heap where they are longer than 12 bytes.
void MakeStrings(const lbx_column &column, idx_t rows, const Slice &slice, string_t *target);
// LBX_DICTIONARY: the codes; NULL has the code `dictionary_count`.
void ReadCodes(const lbx_column &column, const Slice &slice, sel_t *target);

// decode_packed.cpp: LBX_PACKED, of a column that has been verified.
void UnpackValues(const lbx_column &column, idx_t width, const Slice &slice, void *target);
void Unpack(const lbx_column &column, PhysicalType type, const Slice &slice, Vector &result);
// Of a packed dictionary: its codes as LBX_DICTIONARY has them, with the values in `heap`.
std::optional<lbx_column> PackedCodes(const lbx_column &column);
// Of `data`.
idx_t PackedBytes(const lbx_column &column);

} // namespace lbx
