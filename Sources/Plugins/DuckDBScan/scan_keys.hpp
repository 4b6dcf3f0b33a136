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
	// The scan is in a generic plan: it has no filters but those of joins, and may be of a dataset too.
	bool is_generic = false;
	// Of a generic plan, whose key has them: the dialect and the zone, as ExpressionSettings writes them.
	string settings;
};

// What the scans of a generic plan may still read. Beyond it, a plan for the values pays.
class RowAllowance final : public duckdb::ClientContextState {
public:
	// Operators take about so many times as long for a row as a scan's filter does.
	static constexpr int64_t EMITTED_ROW_COST = 16;

	static shared_ptr<RowAllowance> Of(ClientContext &context);
	void Renew();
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

// By column, the values that a row can equal.
using EvaluatedKeys = std::map<uint32_t, vector<duckdb::Value>>;
// For a scan that is starting. A key that fails is left out: its condition reports that, if a row gets so far.
EvaluatedKeys EvaluateKeys(ClientContext &context, const ScanBindData &scan);
// The filters of a generic scan that is starting, and one for each key. Null if a key leaves no row.
unique_ptr<duckdb::TableFilterSet> FiltersWithKeys(const ScanBindData &scan, EvaluatedKeys keys,
                                                   const vector<column_t> &columns,
                                                   optional_ptr<duckdb::TableFilterSet> filters);

// The rows for a scan that is starting; null if no index helps. `filters` add the keys of finished joins.
shared_ptr<Snapshot> FindByKeys(ClientContext &context, const ScanBindData &scan, const EvaluatedKeys &planned,
                                const vector<column_t> &columns, optional_ptr<duckdb::TableFilterSet> filters);

} // namespace lbx
