#include "mask.hpp"

#include <cstring>
#ifdef __x86_64__
#include <immintrin.h>
#endif

namespace lbx {

// 1. Ranges

template <class STORED>
static void RangeOf(const STORED *__restrict stored, STORED low, STORED span, idx_t count, bool and_it,
                    uint8_t *__restrict mask) {
	if (and_it) {
		for (idx_t i = 0; i < count; i++) {
			mask[i] &= uint8_t(STORED(stored[i] - low) <= span);
		}
	} else {
		for (idx_t i = 0; i < count; i++) {
			mask[i] = uint8_t(STORED(stored[i] - low) <= span);
		}
	}
}

void MaskRange(const void *stored, uint8_t width, idx_t start, idx_t count, uint64_t low, uint64_t span, bool and_it,
               uint8_t *mask) {
	switch (width) {
	case 1:
		return RangeOf<uint8_t>(static_cast<const uint8_t *>(stored) + start, low, span, count, and_it, mask);
	case 2:
		return RangeOf<uint16_t>(static_cast<const uint16_t *>(stored) + start, low, span, count, and_it, mask);
	case 4:
		return RangeOf<uint32_t>(static_cast<const uint32_t *>(stored) + start, low, span, count, and_it, mask);
	default:
		return RangeOf<uint64_t>(static_cast<const uint64_t *>(stored) + start, low, span, count, and_it, mask);
	}
}

// 2. Tables

static inline bool Valid(const uint64_t *validity, idx_t row) {
	return (validity[row >> 6] >> (row & 63)) & 1;
}

template <class CODE>
static void TableOf(const lbx_column &column, const uint8_t *table, idx_t start, idx_t count, bool and_it,
                    uint8_t *mask) {
	auto codes = static_cast<const CODE *>(column.data) + start;
	idx_t null_code = column.encoding == LBX_DICTIONARY ? column.dictionary_count : 256;
	uint8_t keep = and_it ? 0 : 1;
	if (column.validity) {
		for (idx_t i = 0; i < count; i++) {
			auto passes = Valid(column.validity, start + i) ? table[codes[i]] : table[null_code];
			mask[i] = passes & (mask[i] | keep);
		}
	} else if (and_it) {
		for (idx_t i = 0; i < count; i++) {
			mask[i] &= table[codes[i]];
		}
	} else {
		for (idx_t i = 0; i < count; i++) {
			mask[i] = table[codes[i]];
		}
	}
}

#ifdef __x86_64__
// A dashboard's filters are mostly on small dictionaries, whose table fits a few byte shuffles. Returns the rows done.
__attribute__((target("avx2"))) static idx_t ShuffleTable(const uint8_t *codes, const uint8_t *table, idx_t entries,
                                                          idx_t count, bool and_it, uint8_t *mask) {
	// Bit h of byte l stands for the code 16 h + l.
	alignas(16) uint8_t bits[16] = {};
	for (idx_t code = 0; code < entries; code++) {
		bits[code % 16] |= table[code] << (code / 16);
	}
	auto by_low = _mm256_broadcastsi128_si256(_mm_load_si128(reinterpret_cast<__m128i *>(bits)));
	auto by_high = _mm256_set1_epi64x(0x8040201008040201);
	idx_t row = 0;
	for (; row + 32 <= count; row += 32) {
		auto target = reinterpret_cast<__m256i *>(mask + row);
		auto code = _mm256_loadu_si256(reinterpret_cast<const __m256i *>(codes + row));
		auto high = _mm256_and_si256(_mm256_srli_epi16(code, 4), _mm256_set1_epi8(7));
		auto hit = _mm256_and_si256(_mm256_shuffle_epi8(by_low, code), _mm256_shuffle_epi8(by_high, high));
		_mm256_storeu_si256(target, _mm256_min_epu8(hit, and_it ? _mm256_loadu_si256(target) : _mm256_set1_epi8(1)));
	}
	return row;
}
#endif

void MaskTable(const lbx_column &column, const uint8_t *table, idx_t start, idx_t count, bool and_it, uint8_t *mask) {
#ifdef __x86_64__
	if (column.encoding == LBX_DICTIONARY && column.width == 1 && column.dictionary_count <= 128 && !column.validity &&
	    __builtin_cpu_supports("avx2")) {
		auto codes = static_cast<const uint8_t *>(column.data) + start;
		auto done = ShuffleTable(codes, table, column.dictionary_count, count, and_it, mask);
		return TableOf<uint8_t>(column, table, start + done, count - done, and_it, mask + done);
	}
#endif
	switch (column.width) {
	case 1:
		return TableOf<uint8_t>(column, table, start, count, and_it, mask);
	case 2:
		return TableOf<uint16_t>(column, table, start, count, and_it, mask);
	default:
		return TableOf<uint32_t>(column, table, start, count, and_it, mask);
	}
}

// 3. Validity

void MaskValidity(const lbx_column &column, bool wanted, idx_t start, idx_t count, bool and_it, uint8_t *mask) {
	bool all_null = column.encoding == LBX_ALL_NULL;
	uint8_t keep = and_it ? 0 : 1;
	for (idx_t i = 0; i < count; i++) {
		bool valid = !all_null && (!column.validity || Valid(column.validity, start + i));
		mask[i] = uint8_t(valid == wanted) & (mask[i] | keep);
	}
}

// 4. Row numbers

// For each set of eight rows as a byte: the places of its members, and their number.
struct RowSets {
	sel_t places[256][8] = {};
	uint8_t counts[256] = {};

	constexpr RowSets() {
		for (unsigned set = 0; set < 256; set++) {
			for (sel_t place = 0; place < 8; place++) {
				if (set >> place & 1) {
					places[set][counts[set]++] = place;
				}
			}
		}
	}
};

idx_t MaskToRows(const uint8_t *mask, idx_t start, idx_t count, sel_t *selected) {
	static constexpr RowSets SETS;
	using EightRows = sel_t __attribute__((vector_size(32)));
	idx_t found = 0, i = 0;
	// Without branches, which a filter that lets some rows through would mispredict.
	for (; i + 8 <= count; i += 8) {
		uint64_t eight;
		memcpy(&eight, mask + i, 8);
		auto set = eight * 0x0102040810204080ull >> 56;
		EightRows rows;
		memcpy(&rows, SETS.places[set], sizeof(rows));
		rows += sel_t(start + i);
		memcpy(selected + found, &rows, sizeof(rows));
		found += SETS.counts[set];
	}
	for (; i < count; i++) {
		selected[found] = sel_t(start + i);
		found += mask[i];
	}
	return found;
}

} // namespace lbx
