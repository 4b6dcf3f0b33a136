// Where the parts of a packed column lie, and what must hold for the decoders to stay within them.
#include "stored.h"

#include <stdbool.h>

// Decoders read whole vectors beyond the last byte.
enum { PADDING = 16 };

static size_t aligned(size_t bytes) {
	return (bytes + 63) & ~(size_t)63;
}

lbx_packed_layout lbx_packed_layout_of(lbx_packed header) {
	bool has_symbols = header.packing == LBX_PACKING_SYMBOLS;
	size_t stored = (size_t)header.rows + has_symbols;
	size_t anchors = ((stored - 1) >> header.shift) + 1;
	size_t table_bytes = 0;
	if (header.packing == LBX_PACKING_VALUES) {
		table_bytes = (size_t)header.count * header.value_width;
	} else if (header.packing != LBX_PACKING_HEX) {
		table_bytes = anchors * (has_symbols ? sizeof(uint32_t) : sizeof(uint64_t));
	}
	lbx_packed_layout layout;
	layout.table = LBX_PACKED_HEADER_BYTES + aligned(stored * header.width);
	layout.symbols = layout.table + aligned(table_bytes);
	layout.codes = layout.symbols + (has_symbols ? 256 * 9 : 0);
	layout.end = layout.codes + header.code_bytes + PADDING;
	return layout;
}

static bool has_valid_fields(lbx_packed header) {
	bool is_code = header.width == 1 || header.width == 2;
	bool is_offset = is_code || header.width == 4;
	if (header.rows == 0 || header.shift > 17 || (header.code_bytes && header.packing != LBX_PACKING_SYMBOLS)) {
		return false;
	}
	switch (header.packing) {
	case LBX_PACKING_VALUES:
		return is_code && (header.value_width == 4 || header.value_width == 8 || header.value_width == 16);
	case LBX_PACKING_BLOCKS:
		return is_offset && (header.value_width == 4 || header.value_width == 8);
	case LBX_PACKING_DECIMALS:
		return is_offset && header.value_width == 8 && header.count <= LBX_PACKED_EXPONENT_MAX;
	case LBX_PACKING_HEX:
		return header.value_width == 0 && header.width > 0 && (header.count == 2u * header.width || is_uuid(header));
	case LBX_PACKING_SYMBOLS:
		return is_code && header.value_width == 0 && header.count <= LBX_PACKED_TEXT_BYTES_MAX;
	default:
		return false;
	}
}

static const char *fault_of_codes(const packed_parts *parts) {
	uint32_t greatest = 0;
	for (size_t row = 0; row < parts->header.rows; row++) {
		uint32_t code = stored_at(parts->stored, parts->header.width, row);
		greatest = code > greatest ? code : greatest;
	}
	return greatest < parts->header.count ? NULL : "a code beyond its dictionary";
}

static const char *fault_of_symbols(const packed_parts *parts) {
	for (size_t code = 0; code < 256; code++) {
		if (parts->lengths[code] > 8) {
			return "a symbol of more than 8 bytes";
		}
	}
	size_t before = code_offset(parts, 0);
	for (size_t row = 1; row <= parts->header.rows; row++) {
		size_t offset = code_offset(parts, row);
		// An escaped byte takes two codes.
		if (offset < before || offset - before > 2 * (size_t)parts->header.count) {
			return "offsets of codes that do not ascend by the length of a text";
		}
		before = offset;
	}
	return before == parts->header.code_bytes ? NULL : "offsets that do not end with the codes";
}

const char *lbx_packed_fault(const void *packed, size_t bytes) {
	if (bytes < LBX_PACKED_HEADER_BYTES || !has_valid_fields(*(const lbx_packed *)packed)) {
		return "a packed column with an invalid header";
	}
	if (lbx_packed_layout_of(*(const lbx_packed *)packed).end != bytes) {
		return "a packed column of another length than its header says";
	}
	packed_parts parts = parts_of(packed);
	switch (parts.header.packing) {
	case LBX_PACKING_VALUES:
		return fault_of_codes(&parts);
	case LBX_PACKING_SYMBOLS:
		return fault_of_symbols(&parts);
	default:
		return NULL;
	}
}
