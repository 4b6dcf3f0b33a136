#include "checksum.hpp"
#include "Plugins/DuckDBScan/decode_values.hpp"

namespace lbx {
using namespace duckdb;

std::vector<uint64_t> HashRows(DataChunk &rows, const vector<column_t> &columns) {
	// It is not 0, so that rows without columns count too.
	std::vector<uint64_t> result(rows.size(), 1);
	for (idx_t i = 0; i < columns.size() && !result.empty(); i++) {
		Vector hashes(LogicalType::HASH, rows.size());
		VectorOperations::Hash(rows.data[columns[i]], hashes, rows.size());
		hashes.Flatten(rows.size());
		for (idx_t row = 0; row < rows.size(); row++) {
			result[row] = MurmurHash64(result[row] + FlatVector::GetData<hash_t>(hashes)[row]);
		}
	}
	return result;
}

uint64_t ChecksumOf(DataChunk &rows, const vector<column_t> &columns) {
	auto hashes = HashRows(rows, columns);
	return std::accumulate(hashes.begin(), hashes.end(), uint64_t(0));
}

uint64_t ChecksumOf(const Snapshot &snapshot, const RowSet &rows, const vector<column_t> &columns) {
	vector<column_t> positions(columns.size());
	std::iota(positions.begin(), positions.end(), 0);
	uint64_t sum = 0;
	for (auto &[group, own] : rows) {
		snapshot.Verify(group, columns);
		for (idx_t first = 0; first < own.size(); first += STANDARD_VECTOR_SIZE) {
			Slice slice{0, &own[first], MinValue<idx_t>(own.size() - first, STANDARD_VECTOR_SIZE)};
			DataChunk chunk;
			chunk.data.reserve(columns.size());
			for (auto column : columns) {
				auto &type = snapshot.types[column];
				DecodeCopy(type, snapshot.Group(group).columns[column], slice, chunk.data.emplace_back(type));
			}
			chunk.SetCardinality(slice.count);
			sum += ChecksumOf(chunk, positions);
		}
		snapshot.CheckMemory(group);
	}
	return sum;
}

uint64_t ChecksumOf(const Snapshot &snapshot, const vector<column_t> &columns) {
	RowSet visible;
	for (idx_t group = 0; group < snapshot.GroupCount(); group++) {
		auto &own = visible[group];
		for (idx_t row = 0; row < snapshot.Group(group).rows; row++) {
			if (IsVisibleRow(snapshot.Group(group), row)) {
				own.push_back(row);
			}
		}
	}
	return ChecksumOf(snapshot, visible, columns);
}

} // namespace lbx
