#include "lbx_bits.h"

#if defined(__x86_64__)
#include <immintrin.h>
#define VECTORIZED __attribute__((target("avx2,bmi,popcnt")))
#else
#define VECTORIZED
#endif
#define INLINE static inline __attribute__((always_inline))

bool lbx_has_avx2(void) {
#if defined(__x86_64__)
	return __builtin_cpu_supports("avx2") && __builtin_cpu_supports("bmi") && __builtin_cpu_supports("popcnt");
#else
	return false;
#endif
}

// The bits of up to 64 values from `first` on that lie in the range.
INLINE uint64_t MatchPortably(const void *values, size_t width, size_t first, size_t count, lbx_stored_range range) {
	uint64_t word = 0, mask = UINT64_MAX >> (64 - 8 * width);
	for (size_t i = first; i < first + count; i++) {
		uint64_t value = width == 1   ? ((const uint8_t *)values)[i]
		                 : width == 2 ? ((const uint16_t *)values)[i]
		                 : width == 4 ? ((const uint32_t *)values)[i]
		                              : ((const uint64_t *)values)[i];
		word |= (uint64_t)(((value - range.low) & mask) <= range.span) << (i - first);
	}
	return word;
}

#if defined(__x86_64__)
// All ones in each lane that lies in the range. AVX2 has no unsigned comparison: x <= span is min(x, span) == x.
VECTORIZED INLINE __m256i MatchLanes(const char *at, size_t width, lbx_stored_range range) {
	__m256i lanes = _mm256_loadu_si256((const __m256i *)at);
	switch (width) {
	case 1:
		lanes = _mm256_sub_epi8(lanes, _mm256_set1_epi8((char)range.low));
		return _mm256_cmpeq_epi8(_mm256_min_epu8(lanes, _mm256_set1_epi8((char)range.span)), lanes);
	case 2:
		lanes = _mm256_sub_epi16(lanes, _mm256_set1_epi16((short)range.low));
		return _mm256_cmpeq_epi16(_mm256_min_epu16(lanes, _mm256_set1_epi16((short)range.span)), lanes);
	case 4:
		lanes = _mm256_sub_epi32(lanes, _mm256_set1_epi32((int)range.low));
		return _mm256_cmpeq_epi32(_mm256_min_epu32(lanes, _mm256_set1_epi32((int)range.span)), lanes);
	default: {
		__m256i sign = _mm256_set1_epi64x(INT64_MIN);
		lanes = _mm256_sub_epi64(lanes, _mm256_set1_epi64x((long long)range.low)) ^ sign;
		return ~_mm256_cmpgt_epi64(lanes, _mm256_set1_epi64x((long long)range.span) ^ sign);
	}
	}
}

VECTORIZED INLINE uint64_t MatchWord(const char *at, size_t width, lbx_stored_range range) {
	uint64_t word = 0;
	for (size_t row = 0; row < 64; row += width == 2 ? 32 : 32 / width) {
		__m256i lanes = MatchLanes(at + row * width, width, range);
		if (width == 2) {
			// Packing interleaves the halves of its two inputs.
			lanes = _mm256_packs_epi16(lanes, MatchLanes(at + row * width + 32, width, range));
			lanes = _mm256_permute4x64_epi64(lanes, 0xD8);
		}
		int found = width <= 2   ? _mm256_movemask_epi8(lanes)
		            : width == 4 ? _mm256_movemask_ps((__m256)lanes)
		                         : _mm256_movemask_pd((__m256d)lanes);
		word |= (uint64_t)(uint32_t)found << row;
	}
	return word;
}
#else
INLINE uint64_t MatchWord(const char *at, size_t width, lbx_stored_range range) {
	return MatchPortably(at, width, 0, 64, range);
}
#endif

VECTORIZED INLINE void KeepWords(const char *values, size_t width, size_t words, const lbx_stored_range *ranges,
                                 size_t range_count, uint64_t flip, uint64_t *bits) {
	for (size_t index = 0; index < words; index++) {
		// Skipping saves memory traffic only where a word's values fill several cache lines.
		if (width > 2 && bits[index] == 0) {
			continue;
		}
		uint64_t word = 0;
		for (size_t i = 0; i < range_count; i++) {
			word |= MatchWord(values + index * 64 * width, width, ranges[i]);
		}
		bits[index] &= word ^ flip;
	}
}

VECTORIZED static void KeepVectorized(const char *values, size_t width, size_t words, const lbx_stored_range *ranges,
                                      size_t range_count, uint64_t flip, uint64_t *bits) {
	switch (width) {
	case 1:
		return KeepWords(values, 1, words, ranges, range_count, flip, bits);
	case 2:
		return KeepWords(values, 2, words, ranges, range_count, flip, bits);
	case 4:
		return KeepWords(values, 4, words, ranges, range_count, flip, bits);
	default:
		return KeepWords(values, 8, words, ranges, range_count, flip, bits);
	}
}

void lbx_keep_ranges(bool avx2, const void *values, size_t width, size_t rows, const lbx_stored_range *ranges,
                     size_t range_count, bool negated, uint64_t *bits) {
	uint64_t flip = negated ? UINT64_MAX : 0;
	size_t words = avx2 ? rows / 64 : 0;
	if (words > 0) {
		KeepVectorized(values, width, words, ranges, range_count, flip, bits);
	}
	for (size_t first = words * 64; first < rows; first += 64) {
		uint64_t word = 0;
		for (size_t i = 0; i < range_count && bits[first / 64] != 0; i++) {
			word |= MatchPortably(values, width, first, rows - first < 64 ? rows - first : 64, ranges[i]);
		}
		bits[first / 64] &= word ^ flip;
	}
}

INLINE uint64_t MembersPortably(const uint32_t *values, size_t count, lbx_stored_range range, const uint64_t *members,
                                uint32_t offset) {
	uint64_t word = 0;
	for (size_t i = 0; i < count; i++) {
		uint32_t place = values[i] - (uint32_t)range.low;
		bool is_inside = place <= range.span;
		place = is_inside ? place + offset : 0;
		word |= (members[place / 64] >> place % 64 & is_inside) << i;
	}
	return word;
}

// Of 64 values.
VECTORIZED static uint64_t MembersVectorized(const uint32_t *values, lbx_stored_range range, const uint64_t *members,
                                             uint32_t offset) {
#if defined(__x86_64__)
	uint64_t word = 0;
	__m256i shift = _mm256_set1_epi32((int)(offset - (uint32_t)range.low));
	for (size_t row = 0; row < 64; row += 8) {
		__m256i inside = MatchLanes((const char *)(values + row), 4, range);
		__m256i places = _mm256_add_epi32(_mm256_loadu_si256((const __m256i *)(values + row)), shift) & inside;
		__m256i words = _mm256_i32gather_epi32((const int *)members, _mm256_srli_epi32(places, 5), 4);
		// Each lane's own bit moves to its sign.
		words = _mm256_sllv_epi32(words, _mm256_andnot_si256(places, _mm256_set1_epi32(31)));
		word |= (uint64_t)_mm256_movemask_ps((__m256)(words & inside)) << row;
	}
	return word;
#else
	return MembersPortably(values, 64, range, members, offset);
#endif
}

void lbx_keep_members(bool avx2, const uint32_t *values, size_t rows, lbx_stored_range range, const uint64_t *members,
                      uint32_t offset, bool negated, uint64_t *bits) {
	uint64_t flip = negated ? UINT64_MAX : 0;
	for (size_t first = 0; first < rows; first += 64) {
		size_t count = rows - first < 64 ? rows - first : 64;
		if (bits[first / 64] != 0) {
			uint64_t word = avx2 && count == 64 ? MembersVectorized(values + first, range, members, offset)
			                                    : MembersPortably(values + first, count, range, members, offset);
			bits[first / 64] &= word ^ flip;
		}
	}
}

// Writes eight positions at a time whether the word has them or not, which saves most mispredicted branches.
VECTORIZED static size_t ListVectorized(const uint64_t *bits, size_t words, uint32_t first, uint32_t *rows) {
	uint32_t *end = rows;
	for (size_t index = 0; index < words; index++, first += 64) {
		uint64_t word = bits[index];
		uint32_t *next = end;
		end += __builtin_popcountll(word);
		do {
#pragma clang loop unroll(full)
			for (int i = 0; i < 8; i++, word &= word - 1) {
				next[i] = first + (uint32_t)(word ? __builtin_ctzll(word) : 64);
			}
			next += 8;
		} while (word != 0);
	}
	return (size_t)(end - rows);
}

size_t lbx_list_bits(bool avx2, const uint64_t *bits, size_t words, uint32_t first, uint32_t *rows) {
	if (avx2) {
		return ListVectorized(bits, words, first, rows);
	}
	size_t count = 0;
	for (size_t index = 0; index < words; index++, first += 64) {
		for (uint64_t word = bits[index]; word != 0; word &= word - 1) {
			rows[count++] = first + (uint32_t)__builtin_ctzll(word);
		}
	}
	return count;
}

INLINE size_t CountBits(const uint64_t *bits, size_t words) {
	size_t count = 0;
	for (size_t index = 0; index < words; index++) {
		count += (size_t)__builtin_popcountll(bits[index]);
	}
	return count;
}

VECTORIZED static size_t CountVectorized(const uint64_t *bits, size_t words) {
	return CountBits(bits, words);
}

size_t lbx_count_bits(bool avx2, const uint64_t *bits, size_t words) {
	return avx2 ? CountVectorized(bits, words) : CountBits(bits, words);
}
