// Packed texts. SYMBOLS is FSST (Boncz, Neumann and Leis, "FSST: Fast Random Access String Compression", VLDB 2020).
#include "stored.h"

#include <string.h>

enum {
	// Whole vectors are stored beyond the end of a text.
	SLACK = 48,
	// Up to here every code is given 8 bytes, which saves adding up the lengths of its symbols.
	GENEROUS_ROOM_MAX = 1 << 20
};

typedef uint8_t bytes16 __attribute__((vector_size(16)));

static inline bytes16 digits_of(bytes16 nibbles) {
	return nibbles + '0' + ((bytes16)(nibbles > 9) & ('a' - '0' - 10));
}

static inline void write_32_digits(const uint8_t *source, uint8_t *target) {
	bytes16 bytes;
	memcpy(&bytes, source, 16);
	bytes16 high = digits_of(bytes >> 4), low = digits_of(bytes & 15);
	bytes16 first = __builtin_shufflevector(high, low, 0, 16, 1, 17, 2, 18, 3, 19, 4, 20, 5, 21, 6, 22, 7, 23);
	bytes16 second = __builtin_shufflevector(high, low, 8, 24, 9, 25, 10, 26, 11, 27, 12, 28, 13, 29, 14, 30, 15, 31);
	memcpy(target, &first, 16);
	memcpy(target + 16, &second, 16);
}

static inline void write_hex(lbx_packed header, const uint8_t *source, uint8_t *target) {
	if (!is_uuid(header)) {
		for (size_t done = 0; done < header.width; done += 16) {
			write_32_digits(source + done, target + 2 * done);
		}
		return;
	}
	uint8_t digits[32];
	write_32_digits(source, digits);
	memcpy(target, digits, 8);
	memcpy(target + 9, digits + 8, 4);
	memcpy(target + 14, digits + 12, 4);
	memcpy(target + 19, digits + 16, 4);
	memcpy(target + 24, digits + 20, 12);
	target[8] = target[13] = target[18] = target[23] = '-';
}

typedef struct code_run {
	const uint8_t *next, *end;
} code_run;

static inline code_run codes_of(const packed_parts *parts, size_t row) {
	size_t first = code_offset(parts, row), end = code_offset(parts, row + 1);
	// Lost pages make offsets fall, or leap.
	if (end - first > 2 * (size_t)parts->header.count || end > parts->header.code_bytes || first > end) {
		first = end = 0;
	}
	return (code_run){parts->codes + first, parts->codes + end};
}

static size_t length_of(const packed_parts *parts, code_run run) {
	size_t length = 0;
	while (run.next < run.end) {
		uint8_t code = *run.next++;
		length += code == LBX_PACKED_ESCAPE ? (run.next++, 1) : parts->lengths[code];
	}
	return length;
}

// Stops at `limit`, unless that is NULL. Returns the end of the text.
SPECIALIZED uint8_t *write_symbols(const uint8_t *symbols, const uint8_t *lengths, code_run run, uint8_t *target,
                                   const uint8_t *limit) {
	while (run.next < run.end && (!limit || target < limit)) {
		size_t code = *run.next++;
		if (__builtin_expect(code == LBX_PACKED_ESCAPE, 0)) {
			*target++ = *run.next++;
		} else {
			memcpy(target, symbols + 8 * code, 8);
			target += lengths[code];
		}
	}
	return target;
}

size_t lbx_unpacked_text_room(const void *packed, size_t start, const uint32_t *rows, size_t count) {
	packed_parts parts = parts_of(packed);
	size_t bound = count * parts.header.count;
	if (parts.header.packing != LBX_PACKING_SYMBOLS) {
		return bound + SLACK;
	}
	size_t codes = rows ? 0 : code_offset(&parts, start + count) - code_offset(&parts, start);
	for (size_t i = 0; rows && i < count; i++) {
		codes += code_offset(&parts, rows[i] + 1) - code_offset(&parts, rows[i]);
	}
	if (codes <= GENEROUS_ROOM_MAX / 8) {
		return 8 * codes + SLACK;
	}
	size_t exact = 0;
	for (size_t i = 0; i < count; i++) {
		exact += length_of(&parts, codes_of(&parts, rows ? rows[i] : start + i));
	}
	// One more than the bound lets the verifier see a text that is too long.
	return (exact <= bound ? exact : bound + 1) + SLACK;
}

void lbx_unpack_texts(const void *packed, size_t start, const uint32_t *rows, size_t count, uint8_t *target,
                      size_t room, uint32_t *offsets) {
	const packed_parts parts = parts_of(packed);
	uint8_t *next = target;
	const uint8_t *limit = target + room - SLACK;
	offsets[0] = 0;
	for (size_t i = 0; i < count; i++) {
		size_t row = rows ? rows[i] : start + i;
		if (parts.header.packing == LBX_PACKING_SYMBOLS) {
			code_run run = codes_of(&parts, row);
			next = 8 * (run.end - run.next) <= limit - next
			           ? write_symbols(parts.symbols, parts.lengths, run, next, NULL)
			           : write_symbols(parts.symbols, parts.lengths, run, next, limit);
		} else if (parts.header.packing == LBX_PACKING_HEX) {
			write_hex(parts.header, parts.stored + row * parts.header.width, next);
			next += parts.header.count;
		}
		offsets[i + 1] = (uint32_t)(next - target);
	}
}
