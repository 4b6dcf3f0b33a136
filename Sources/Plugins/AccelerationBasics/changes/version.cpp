#include "version.hpp"
#include "Plugins/DuckDBScan/decode_values.hpp"

#include <random>

#define XXH_INLINE_ALL
#include <xxhash.h>

namespace lbx {
using namespace duckdb;

namespace {

uint64_t RandomWord() {
	return uint64_t(std::random_device()()) << 32 | std::random_device()();
}

class ContentHash {
public:
	// Nobody knows the seed, so nobody can write rows that pass for earlier ones.
	ContentHash() {
		static const uint64_t seed = RandomWord();
		XXH3_INITSTATE(&state);
		XXH3_128bits_reset_withSeed(&state, seed);
	}

	void Add(uint64_t number) { XXH3_128bits_update(&state, &number, sizeof(number)); }

	void Add(const void *bytes, idx_t count) {
		Add(bytes ? count : UINT64_MAX);
		XXH3_128bits_update(&state, bytes, bytes ? count : 0);
	}

	// The bits beyond the last row belong to rows that are being appended.
	void AddBits(const uint64_t *bits, idx_t count) {
		Add(bits, count / 64 * 8);
		Add(bits && count % 64 ? bits[count / 64] << (64 - count % 64) : 0);
	}

	void AddColumn(const lbx_column &column, const LogicalType &type, idx_t rows) {
		Add(column.encoding);
		Add(column.base);
		AddBits(column.validity, rows);
		auto stored = column.encoding == LBX_ALL_NULL ? 0 : column.encoding == LBX_CONSTANT ? 1 : rows;
		if (column.encoding == LBX_PACKED) {
			Add(column.data, PackedBytes(column));
		} else if (column.encoding == LBX_DICTIONARY) {
			Add(column.data, rows * column.width);
			AddTexts(column.dictionary_offsets, column.heap, column.dictionary_count);
		} else if (type.InternalType() != PhysicalType::VARCHAR) {
			Add(column.data,
			    stored * (column.encoding == LBX_FRAME ? column.width : GetTypeIdSize(type.InternalType())));
		} else if (stored > 0) {
			AddTexts(static_cast<const uint32_t *>(column.data), column.heap, stored);
		}
	}

	string Text() const {
		auto hash = XXH3_128bits_digest(&state);
		return std::to_string(hash.high64) + "." + std::to_string(hash.low64);
	}

private:
	void AddTexts(const uint32_t *offsets, const uint8_t *heap, idx_t count) {
		Add(offsets, (count + 1) * sizeof(uint32_t));
		Add(heap, offsets[count]);
	}

	XXH3_state_t state;
};

} // namespace

uint64_t ProcessNonce() {
	static const uint64_t nonce = RandomWord();
	return nonce;
}

string VersionOf(const Snapshot &rows, const std::set<column_t> &columns) {
	if (!rows.IsOfTable()) {
		return rows.GroupCount() == 0 ? "no rows" : "snapshot " + std::to_string(ProcessNonce() + rows.serial);
	}
	ContentHash hash;
	hash.Add(rows.dataset.id.data(), rows.dataset.id.size());
	// An index's definition has the names, which two columns can swap.
	for (auto column : columns) {
		hash.Add(column);
		hash.Add(rows.names[column].data(), rows.names[column].size());
	}
	for (idx_t group = 0; group < rows.GroupCount(); group++) {
		auto &own = rows.Group(group);
		uint64_t epoch = group < rows.dataset.epochs.size() ? rows.dataset.epochs[group].first : 0;
		hash.Add(own.rows);
		hash.Add(epoch);
		if ((epoch & LBX_HIDDEN_ROWS_MASK) == 0) {
			hash.AddBits(own.visible, own.rows);
		}
		// Only a frozen row group has an id for its cells.
		if (epoch == 0) {
			rows.Verify(group, vector<column_t>(columns.begin(), columns.end()));
			for (auto column : columns) {
				hash.AddColumn(own.columns[column], rows.types[column], own.rows);
			}
		}
	}
	return hash.Text();
}

} // namespace lbx
