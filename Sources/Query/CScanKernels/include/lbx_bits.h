// The loops of the scan kernels that need vector or bit instructions. Each has an AVX2 and a portable version, and
// `avx2` chooses. A bitmap has one bit a row, lowest bit first.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

// Stored values with value - low <= span, in unsigned arithmetic of the stored width.
typedef struct lbx_stored_range {
	uint64_t low, span;
} lbx_stored_range;

bool lbx_has_avx2(void);

// Clears the bits of rows whose value (`width`: 1, 2, 4 or 8 bytes) is in none of the ranges; if `negated`, in one.
void lbx_keep_ranges(bool avx2, const void *values, size_t width, size_t rows, const lbx_stored_range *ranges,
                     size_t range_count, bool negated, uint64_t *bits);
// Clears the bits of rows whose value is outside the range, or whose bit `offset` + value - low of `members` is clear;
// if `negated`, of the others. That bit's number is below 2^31 for the whole range.
void lbx_keep_members(bool avx2, const uint32_t *values, size_t rows, lbx_stored_range range, const uint64_t *members,
                      uint32_t offset, bool negated, uint64_t *bits);
// Writes `first` plus the position of each set bit, and returns how many. `rows` needs room for 8 more.
size_t lbx_list_bits(bool avx2, const uint64_t *bits, size_t words, uint32_t first, uint32_t *rows);
size_t lbx_count_bits(bool avx2, const uint64_t *bits, size_t words);

static inline void lbx_prefetch_line(const void *address) {
	__builtin_prefetch(address);
}

static inline uint32_t lbx_load_relaxed(const uint32_t *address) {
	return __atomic_load_n(address, __ATOMIC_RELAXED);
}

static inline void lbx_store_relaxed(uint32_t *address, uint32_t value) {
	__atomic_store_n(address, value, __ATOMIC_RELAXED);
}
