// The only decoder of packed columns: the scan, the kernels, the table engine and the verifier all read them through
// it. A packed column is one buffer that describes itself, and any row is found in constant time. ColumnStore writes
// them, and docs/contributing/formats/segment.md has the bytes.
//
//   0        lbx_packed, then zeroes
//   64       stored    `width` bytes a row; SYMBOLS has one more row
//   table    VALUES: the distinct values. BLOCKS, DECIMALS, SYMBOLS: an anchor for each 2^shift rows
//   symbols  SYMBOLS: 256 symbols of 8 bytes, then their 256 lengths
//   codes    SYMBOLS: `code_bytes` codes
//
// The functions need a buffer that lbx_packed_fault has accepted. They stay within it also if its pages turn to zeroes,
// as those of a truncated file do.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The ids are those of the segment format.
typedef enum lbx_packing {
	LBX_PACKING_VALUES = 10,   // table[stored]
	LBX_PACKING_BLOCKS = 11,   // anchor + stored * factor
	LBX_PACKING_DECIMALS = 12, // the same integer as a double, divided by 10^count
	LBX_PACKING_HEX = 13,      // the stored bytes as `count` characters: hexadecimal digits, or a UUID
	LBX_PACKING_SYMBOLS = 14   // the symbols of the codes from anchor + stored up to the next row's
} lbx_packing;

#define LBX_PACKED_HEADER_BYTES 64
// The next code is a byte of the text.
#define LBX_PACKED_ESCAPE 255
// So that 2,048 texts have offsets of 32 bits.
#define LBX_PACKED_TEXT_BYTES_MAX 262144
#define LBX_PACKED_EXPONENT_MAX 15

typedef struct lbx_packed {
	uint8_t packing;
	uint8_t width;
	uint8_t value_width; // of the column's type; 0 for text
	uint8_t shift;
	uint32_t rows;
	uint32_t count; // VALUES: their number. DECIMALS: the exponent. HEX, SYMBOLS: bytes of the longest text
	uint32_t code_bytes;
	uint64_t factor;
} lbx_packed;

// Offsets from the start of the buffer.
typedef struct lbx_packed_layout {
	size_t table, symbols, codes, end;
} lbx_packed_layout;

lbx_packed_layout lbx_packed_layout_of(lbx_packed header);

// Why `bytes` bytes, aligned to 16, are no packed column; NULL if they are one. O(rows).
const char *lbx_packed_fault(const void *packed, size_t bytes);

// The others read the `count` rows that are listed in `rows`, or if that is NULL those from `start` on.

// Writes values of `width` bytes: that of the column's type, or 8 for any integers of up to 64 bits.
void lbx_unpack_values(const void *packed, size_t start, const uint32_t *rows, size_t count, size_t width,
                       void *target);

// The bytes that lbx_unpack_texts needs. At least 32 of them are left after the last text.
size_t lbx_unpacked_text_room(const void *packed, size_t start, const uint32_t *rows, size_t count);
// Writes up to 2,048 texts one after the other, and `count` + 1 offsets. A NULL may be any valid text.
void lbx_unpack_texts(const void *packed, size_t start, const uint32_t *rows, size_t count, uint8_t *target,
                      size_t room, uint32_t *offsets);

#ifdef __cplusplus
}
#endif
