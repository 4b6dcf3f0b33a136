// The arrays of a packed column.
#pragma once
#include "CPacking.h"

// For functions that are compiled again for each constant width that they are called with.
#define SPECIALIZED static inline __attribute__((always_inline))

typedef struct packed_parts {
	lbx_packed header;
	const uint8_t *stored, *table, *symbols, *lengths, *codes;
} packed_parts;

static inline packed_parts parts_of(const void *packed) {
	const uint8_t *start = packed;
	lbx_packed header = *(const lbx_packed *)packed;
	lbx_packed_layout layout = lbx_packed_layout_of(header);
	return (packed_parts){header,
	                      start + LBX_PACKED_HEADER_BYTES,
	                      start + layout.table,
	                      start + layout.symbols,
	                      start + layout.codes - 256,
	                      start + layout.codes};
}

SPECIALIZED uint32_t stored_at(const uint8_t *stored, size_t width, size_t row) {
	return width == 1 ? stored[row] : width == 2 ? ((const uint16_t *)stored)[row] : ((const uint32_t *)stored)[row];
}

// SYMBOLS: where a row's codes begin.
static inline size_t code_offset(const packed_parts *parts, size_t row) {
	size_t anchor = ((const uint32_t *)parts->table)[row >> parts->header.shift];
	return anchor + stored_at(parts->stored, parts->header.width, row);
}

static inline int is_uuid(lbx_packed header) {
	return header.width == 16 && header.count == 36;
}
