#include "content_version.hpp"
#include "../changes/difference.hpp"

#include <random>

namespace lbx {
using namespace duckdb;

namespace {

// Each version is read once for each column that is looked up, which takes a few milliseconds.
constexpr idx_t DIGESTED_ROWS_MAX = 100'000;
constexpr idx_t KNOWN_DIGESTS_MAX = 4096;

string CachedDigest(const Snapshot &rows, const std::set<column_t> &columns) {
	static const uint64_t seed = uint64_t(std::random_device()()) << 32 | std::random_device()();
	static std::mutex lock;
	// Never destroyed: a statement may still run at exit.
	static auto &known = *new std::unordered_map<string, string>();
	auto key = VersionOf(rows, columns);
	for (auto column : columns) {
		key += " " + std::to_string(column);
	}
	if (std::lock_guard guard(lock); known.count(key)) {
		return known[key];
	}
	auto digest = DigestOfRows(rows, vector<column_t>(columns.begin(), columns.end()), seed);
	std::lock_guard guard(lock);
	if (known.size() >= KNOWN_DIGESTS_MAX) {
		known.clear();
	}
	return known[key] = digest;
}

} // namespace

string NameByContent(const Dimension &dimension, optional_idx column, const string &placed) {
	if (dimension.derived.IsValid() || dimension.is_extract || dimension.HasValidity() || dimension.version.empty()) {
		return placed;
	}
	auto rows = dimension.Rows();
	if (rows->RowCount() > DIGESTED_ROWS_MAX || rows->sharding || rows->is_partial ||
	    (column.IsValid() && (dimension.allows_duplicates || rows->types[column.GetIndex()].IsNested()))) {
		return placed;
	}
	std::set<column_t> columns;
	for (auto expressions : {&dimension.keys, &dimension.conditions}) {
		for (auto &expression : *expressions) {
			EachColumn(*expression, [&](auto &own) { columns.insert(own.binding.column_index); });
		}
	}
	auto name = dimension.definition;
	if (column.IsValid()) {
		columns.insert(column.GetIndex());
		name += " gives " + std::to_string(column.GetIndex());
	}
	// The digest has the columns in this order.
	for (auto own : columns) {
		name += " " + std::to_string(own) + " " + std::to_string(rows->names[own].size()) + ":" + rows->names[own];
	}
	return name + " with " + CachedDigest(*rows, columns);
}

} // namespace lbx
