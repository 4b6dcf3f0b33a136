// Statistics count each row group's values, and infer the whole from how often they repeat there. That is far too few
// for an order's or a session's id, which repeats among neighbouring rows and nowhere else. So where a row group has
// many values, some of another one are looked for in it: the fewer are found, the more there are in all.
#include "column_values.hpp"

#include <unordered_set>

namespace lbx {
using namespace duckdb;

namespace {

// With fewer values in a row group, even values that never recur leave few groups.
constexpr idx_t RECURRENCE_VALUES_MIN = 8192;
constexpr idx_t RECURRENCE_SAMPLE_ROWS = 256;

template <class VISIT>
void EachHash(const Snapshot &dataset, idx_t group, column_t column, const Slice &slice, VISIT visit) {
	Vector values(dataset.types[column]), hashes(LogicalType::HASH);
	Decode(dataset, group, column, slice, values);
	VectorOperations::Hash(values, hashes, slice.count);
	hashes.Flatten(slice.count);
	std::for_each_n(FlatVector::GetData<hash_t>(hashes), slice.count, visit);
}

// The share of a sample of one row group's values that another has too.
double RecurringShare(const Snapshot &dataset, column_t column, idx_t sampled, idx_t searched) {
	uint32_t rows[RECURRENCE_SAMPLE_ROWS];
	for (idx_t i = 0; i < RECURRENCE_SAMPLE_ROWS; i++) {
		rows[i] = i * dataset.Group(sampled).rows / RECURRENCE_SAMPLE_ROWS;
	}
	std::unordered_set<hash_t> missing;
	dataset.Verify(sampled, {column});
	EachHash(dataset, sampled, column, {0, rows, RECURRENCE_SAMPLE_ROWS}, [&](hash_t hash) { missing.insert(hash); });
	double wanted = missing.size();
	// Spares nearly all rows the set.
	std::vector<bool> may_be_wanted(1 << 16);
	for (auto hash : missing) {
		may_be_wanted[uint16_t(hash)] = true;
	}
	dataset.Verify(searched, {column});
	for (idx_t start = 0, end = dataset.Group(searched).rows; start < end; start += STANDARD_VECTOR_SIZE) {
		Slice slice{start, nullptr, MinValue<idx_t>(STANDARD_VECTOR_SIZE, end - start)};
		EachHash(dataset, searched, column, slice, [&](hash_t hash) {
			if (may_be_wanted[uint16_t(hash)]) {
				missing.erase(hash);
			}
		});
	}
	return 1 - missing.size() / wanted;
}

} // namespace

double EstimateColumnValues(const Snapshot &dataset, column_t column, idx_t largest) {
	double inferred = dataset.ColumnStatistics(column)->GetDistinctCount();
	if (inferred == 0) {
		return dataset.RowCount();
	}
	if (dataset.GroupCount() < 2 || dataset.IsAbsent(largest)) {
		return inferred;
	}
	auto &group = dataset.Group(largest);
	double own = group.columns[column].statistics.distinct;
	auto distant = (largest + dataset.GroupCount() / 2) % dataset.GroupCount();
	if (own < RECURRENCE_VALUES_MIN || dataset.IsAbsent(distant) ||
	    dataset.Group(distant).rows < RECURRENCE_SAMPLE_ROWS) {
		return inferred;
	}
	// At most every row group has values of its own.
	double least_share = double(group.rows) / dataset.RowCount();
	return MaxValue(inferred, own / MaxValue(RecurringShare(dataset, column, distant, largest), least_share));
}

} // namespace lbx
