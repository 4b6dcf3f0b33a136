// A scan of a table asks an index for its rows if its conditions leave only a few values for the index's columns.
// The conditions stay in the plan, so the index need only find a superset of the rows that pass.
#pragma once
#include "scan.hpp"

#include <chrono>
#include <thread>

namespace lbx {

// What the conditions above a scan say about its rows. DuckDBPostgres/optimizer/index_keys.cpp finds these.
struct ScanKeys {
	struct Column {
		LogicalType type;
		// They read no row, but may have parameters. An integer may be of another width than the column.
		vector<unique_ptr<duckdb::Expression>> values;
	};
	// By column, numbered as in lbx_key_values.
	std::map<uint32_t, Column> columns;
	// The scan is in a generic plan: its filters have no slots, and it may be of a dataset too.
	bool is_generic = false;
};

// What the scans of a generic plan may still read. Beyond it, a plan for the values pays.
class RowAllowance final : public duckdb::ClientContextState {
public:
	// Operators take about so many times as long for a row as a scan's filter does.
	static constexpr int64_t EMITTED_ROW_COST = 16;

	static shared_ptr<RowAllowance> Of(ClientContext &context);
	// `extra_rows` is what the plan may read beyond the allowance of any.
	void Renew(idx_t extra_rows);
	// Returns whether it has interrupted the run.
	bool Lift();
	// Throws when it is used up.
	void Spend(idx_t filtered_rows);
	// Series and joins make rows that no scan counts, so the run's CPU time is limited too.
	void OnTaskStart(ClientContext &context) override;

private:
	std::atomic<std::thread::id> thread{};
	// By the thread's CPU time, and the earliest moment at which that can have passed.
	int64_t deadline_nanos = 0;
	std::chrono::steady_clock::time_point earliest_deadline;
	std::atomic<int64_t> left{0};
	std::atomic<bool> has_interrupted{false};
};

inline bool IsGeneric(const ScanBindData &scan) {
	return scan.keys && scan.keys->is_generic;
}
// For an average value of the most selective key of a generic scan; otherwise all rows.
idx_t EstimateKeyedRows(const ScanBindData &scan);

// The rows for a scan that is starting; null if no index of its table helps.
shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const vector<column_t> &columns,
                                const ScanConditions &conditions);

} // namespace lbx
