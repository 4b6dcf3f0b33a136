// Computes the partial of a step. The dataset and a rollup are read by the same loop: only the columns that the terms
// are bound to differ. Used by one thread.
#pragma once
#include "measures.hpp"

namespace lbx {

class StepRunner {
public:
	// `rollup` is null for the dataset.
	StepRunner(ClientContext &context, const EpochAggregate &aggregate, const shared_ptr<Snapshot> &rollup);
	// Null if there are more than `groups_max` groups.
	shared_ptr<Partial> Run(const Step &step, idx_t groups_max = UINT32_MAX);
	// The rows that it reads no longer count as the statement's.
	void ReadWithoutBudget() { budget = nullptr; }

	const shared_ptr<Snapshot> source;
	const bool merges;

private:
	duckdb::optional_idx RollupColumn(const string &signature) const;
	Bound OverSource(const Term &term) const;
	Bound OverInput(Bound expression);
	void AddFilter(Bound condition);
	void SetRange(const lbx_time_range &range);
	void ScanGroup(idx_t group, idx_t begin, idx_t end, Totals &totals);
	void AddRows(idx_t group, Slice slice, Totals &totals);
	void DecodeInput(idx_t group, const Slice &slice);
	void DecodeBuckets(idx_t group, const Slice &slice, int64_t width, Vector &result);
	void DecodeSteps(idx_t group, const Slice &slice, TimeSteps &steps, Vector &result);
	void FindTimeSteps(idx_t group);
	void AddStatistics(idx_t group, Totals &totals);

	ClientContext &context;
	const EpochAggregate &aggregate;
	shared_ptr<ScanBudget> budget;
	duckdb::optional_idx time_column;
	// The columns of the source that are read at all, and the columns and paths that are decoded into `input`.
	vector<column_t> read;
	vector<Bound> decoded;
	// Conditions on one column run on its encoded values. `residual` is all others.
	vector<std::pair<column_t, unique_ptr<duckdb::TableFilter>>> column_filters;
	Bound residual;
	lbx_time_range range = ALL_TIMES;
	duckdb::TableFilterSet filters;
	unique_ptr<Predicates> predicates;
	vector<Bound> expressions;
	// For each key that is a function of the time: that, and if they are few, its values in the current row group.
	vector<unique_ptr<TimeFunction>> time_functions;
	vector<unique_ptr<TimeSteps>> time_steps;
	duckdb::ExpressionExecutor executor, residual_executor;
	DataChunk input, values, keys;
};

// partial_audit.cpp. The invariants of the steps that were assigned to a run.
void CheckSteps(ClientContext &context, const EpochAggregate &aggregate, const Snapshot &dataset,
                const vector<Step> &steps);

} // namespace lbx
