// Checksums of multisets of rows, for audits. They ignore order, and that of a union is the sum of those of its parts.
#pragma once
#include "row_sets.hpp"

namespace lbx {

// One for each row of the chunk. Equal values have equal hashes.
std::vector<uint64_t> HashRows(DataChunk &rows, const vector<column_t> &columns);
uint64_t ChecksumOf(DataChunk &rows, const vector<column_t> &columns);
uint64_t ChecksumOf(const Snapshot &snapshot, const RowSet &rows, const vector<column_t> &columns);
// Of all visible rows.
uint64_t ChecksumOf(const Snapshot &snapshot, const vector<column_t> &columns);

} // namespace lbx
