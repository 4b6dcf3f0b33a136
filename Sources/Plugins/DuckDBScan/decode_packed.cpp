// Packed columns as DuckDB's vectors. Unlike others, their strings lie in memory of the vector.
#include "decode_values.hpp"

#include "Storage/CPacking/include/CPacking.h"

namespace lbx {

using namespace duckdb;

void UnpackValues(const lbx_column &column, idx_t width, const Slice &slice, void *target) {
	lbx_unpack_values(column.data, slice.start, slice.rows, slice.count, width, target);
}

void Unpack(const lbx_column &column, PhysicalType type, const Slice &slice, Vector &result) {
	if (type != PhysicalType::VARCHAR) {
		return UnpackValues(column, GetTypeIdSize(type), slice, FlatVector::GetData(result));
	}
	uint32_t offsets[STANDARD_VECTOR_SIZE + 1];
	for (idx_t done = 0; done < slice.count; done += STANDARD_VECTOR_SIZE) {
		auto count = MinValue<idx_t>(STANDARD_VECTOR_SIZE, slice.count - done);
		auto rows = slice.rows ? slice.rows + done : nullptr;
		auto room = lbx_unpacked_text_room(column.data, slice.start + done, rows, count);
		auto heap = data_ptr_cast(StringVector::EmptyString(result, room).GetDataWriteable());
		lbx_unpack_texts(column.data, slice.start + done, rows, count, heap, room, offsets);
		lbx_column texts{};
		texts.data = offsets;
		texts.heap = heap;
		MakeStrings(texts, count, {0, nullptr, count}, FlatVector::GetData<string_t>(result) + done);
	}
}

std::optional<lbx_column> PackedCodes(const lbx_column &column) {
	if (column.encoding != LBX_PACKED) {
		return {};
	}
	auto start = static_cast<const uint8_t *>(column.data);
	auto header = Load<lbx_packed>(start);
	if (header.packing != LBX_PACKING_VALUES) {
		return {};
	}
	auto codes = column;
	codes.encoding = LBX_DICTIONARY;
	codes.width = header.width;
	codes.dictionary_count = header.count;
	codes.data = start + LBX_PACKED_HEADER_BYTES;
	codes.heap = start + lbx_packed_layout_of(header).table;
	return codes;
}

idx_t PackedBytes(const lbx_column &column) {
	auto header = Load<lbx_packed>(const_data_ptr_cast(column.data));
	return header.rows == 0 ? 0 : lbx_packed_layout_of(header).end;
}

} // namespace lbx
