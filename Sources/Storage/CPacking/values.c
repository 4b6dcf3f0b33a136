// Packed values of a fixed width. The dense loops are written for the compiler to vectorise.
#include "stored.h"

#include <string.h>

typedef struct row_set {
	size_t start;
	const uint32_t *list;
	size_t count;
} row_set;

SPECIALIZED void look_up(const packed_parts *parts, size_t code_width, row_set rows, size_t width,
                         uint8_t *restrict target) {
	const uint8_t *stored = parts->stored, *table = parts->table;
	if (rows.list) {
		for (size_t i = 0; i < rows.count; i++) {
			memcpy(target + i * width, table + stored_at(stored, code_width, rows.list[i]) * width, width);
		}
		return;
	}
	for (size_t i = 0; i < rows.count; i++) {
		memcpy(target + i * width, table + stored_at(stored, code_width, rows.start + i) * width, width);
	}
}

SPECIALIZED void unpack_dictionary(const packed_parts *parts, row_set rows, size_t width, void *target) {
	parts->header.width == 1 ? look_up(parts, 1, rows, width, target) : look_up(parts, 2, rows, width, target);
}

SPECIALIZED void store(void *target, size_t width, size_t index, uint64_t value) {
	if (width == 4) {
		((uint32_t *)target)[index] = (uint32_t)value;
	} else {
		((uint64_t *)target)[index] = value;
	}
}

SPECIALIZED void add_anchors(const packed_parts *parts, size_t stored_width, uint64_t factor, row_set rows,
                             size_t width, void *restrict target) {
	const uint64_t *anchors = (const uint64_t *)parts->table;
	const uint8_t *restrict stored = parts->stored;
	size_t shift = parts->header.shift;
	if (rows.list) {
		for (size_t i = 0; i < rows.count; i++) {
			size_t row = rows.list[i];
			store(target, width, i, anchors[row >> shift] + stored_at(stored, stored_width, row) * factor);
		}
		return;
	}
	for (size_t done = 0; done < rows.count;) {
		size_t block = (rows.start + done) >> shift;
		size_t end = ((block + 1) << shift) - rows.start;
		end = end < rows.count ? end : rows.count;
		uint64_t anchor = anchors[block];
		for (; done < end; done++) {
			store(target, width, done, anchor + stored_at(stored, stored_width, rows.start + done) * factor);
		}
	}
}

SPECIALIZED void unpack_scaled(const packed_parts *parts, uint64_t factor, row_set rows, size_t width, void *target) {
	switch (parts->header.width) {
	case 1:
		return add_anchors(parts, 1, factor, rows, width, target);
	case 2:
		return add_anchors(parts, 2, factor, rows, width, target);
	default:
		return add_anchors(parts, 4, factor, rows, width, target);
	}
}

SPECIALIZED void unpack_blocks(const packed_parts *parts, row_set rows, size_t width, void *target) {
	uint64_t factor = parts->header.factor;
	factor == 1 ? unpack_scaled(parts, 1, rows, width, target) : unpack_scaled(parts, factor, rows, width, target);
}

// Turns integers below 2^51 into doubles, in place. They are added to the bits of 1.5 * 2^52, whose unit is 1, since
// SSE2 and AVX2 cannot convert vectors of 64-bit integers.
static void divide(uint64_t *values, size_t count, uint32_t exponent) {
	double power = 1;
	for (uint32_t i = 0; i < exponent; i++) {
		power *= 10;
	}
	for (size_t i = 0; i < count; i++) {
		uint64_t bits = values[i] + 0x4338000000000000;
		double value;
		memcpy(&value, &bits, sizeof(value));
		value = (value - 0x1.8p52) / power;
		memcpy(values + i, &value, sizeof(value));
	}
}

void lbx_unpack_values(const void *packed, size_t start, const uint32_t *list, size_t count, size_t width,
                       void *target) {
	packed_parts parts = parts_of(packed);
	row_set rows = {start, list, count};
	switch (parts.header.packing) {
	case LBX_PACKING_VALUES:
		return width == 4   ? unpack_dictionary(&parts, rows, 4, target)
		       : width == 8 ? unpack_dictionary(&parts, rows, 8, target)
		                    : unpack_dictionary(&parts, rows, 16, target);
	case LBX_PACKING_BLOCKS:
	case LBX_PACKING_DECIMALS:
		width == 4 ? unpack_blocks(&parts, rows, 4, target) : unpack_blocks(&parts, rows, 8, target);
		if (parts.header.packing == LBX_PACKING_DECIMALS) {
			divide(target, count, parts.header.count);
		}
		return;
	default:
		// The header's page is lost. The reader sees the mapping's damage mark, and fails.
		memset(target, 0, count * width);
	}
}
