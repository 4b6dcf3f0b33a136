// The operators that compute per-epoch aggregates and ordered rows.
#pragma once
#include "Plugins/AccelerationBasics/terms/ordering.hpp"

namespace lbx {

// host.cpp
lbx_kernel_chunk ChunkOf(const lbx_row_group &group, column_t column, const LogicalType &type);
// See lbx_kernel_scan. The row ids of a table's groups are more than 2^16 apart.
inline uint32_t OpenOrdinalOf(const Snapshot &rows, idx_t group) {
	return rows.IsOfTable() && rows.Group(group).first_row_id >= 0 ? uint32_t(rows.FirstRowID(group) >> 16) + 1 : 0;
}
// What a lookup emits for one scan.
inline std::vector<uint32_t> ListedRows(const lbx_kernel_result &result) {
	auto rows = reinterpret_cast<const uint32_t *>(result.values->low);
	return {rows, rows + result.values->high};
}
// For each row group in which an index finds them, the rows that pass the aggregate's filters. It has no outputs.
// With `counts_rows` those that are read count against the statement's limit.
FoundRows LookUpRows(ClientContext &context, const EpochAggregate &aggregate, const vector<idx_t> &groups,
                     bool counts_rows);
// For an aggregate with an ordering: the places (joins/dimension.hpp) and the marks of its rows.
void OrderRows(ClientContext &context, const EpochAggregate &aggregate, std::vector<uint32_t> &places,
               std::vector<uint8_t> &marks);
struct KernelResult {
	// Among the given steps; not set for a result of all of them.
	duckdb::optional_idx step;
	shared_ptr<Partial> partial;
};
// `is_complete`: the steps are all of the aggregate's.
vector<KernelResult> RunKernels(ClientContext &context, const EpochAggregate &aggregate,
                                const vector<const Step *> &steps, bool wants_steps, bool is_complete);

// key_lookup.cpp
bool IsIndexable(const LogicalType &type);
// See Layers::find_rows_by_keys. The kernels must be there.
FoundRows LookUpKeys(ClientContext &context, const ScanBindData &scan, const Snapshot &rows, column_t column,
                     const JoinKeySet &keys, const vector<idx_t> &groups);

// source.cpp. The operator that gives the rows of an aggregate, which is added to the connection's facts.
LogicalPlan MakeSource(ClientContext &context, duckdb::TableFunction function,
                       const shared_ptr<EpochAggregate> &aggregate, vector<LogicalType> types, idx_t table);
bool IsSource(const duckdb::LogicalOperator &op);
const shared_ptr<EpochAggregate> &AggregateOf(const duckdb::FunctionData &source);
// What all such functions have in common.
duckdb::TableFunction SourceFunction(const string &name);
duckdb::TableFunction PartialSourceFunction();
// The same rows without a plan, with small partials merged.
vector<shared_ptr<Partial>> ComputePartials(ClientContext &context, const shared_ptr<EpochAggregate> &aggregate);

// remote.cpp: an aggregate over a spread dataset, whose holders compute its partials.
// Whether the expression, as a term, means the same there.
bool CanBeSent(ClientContext &context, const Expression &expression);
// Of those that its terms look up. Empty if there is none.
Obstacle ObstacleToSendingDimensions(ClientContext &context, const EpochAggregate &aggregate);
// Blocks until all have answered. A result's `step` is the number of the answer that it is part of.
vector<KernelResult> AskHolders(ClientContext &context, const EpochAggregate &aggregate);
string DescribeHolders(ClientContext &context, const EpochAggregate &aggregate);
// At a holder, over its rows. Null if it must be sent again, with the rows of its dimensions.
shared_ptr<EpochAggregate> ReadAggregate(ClientContext &context, duckdb::MemoryStream &stream,
                                         const shared_ptr<Snapshot> &rows);

// holder_results.cpp. Replaces the values of distinct counts and quantiles by each group's result over all holders.
void FinishValueLists(ClientContext &context, const EpochAggregate &aggregate, vector<KernelResult> &answers);
// Whether the groups that each holder has sent, at least `sent` of its best, are sure to have the complete top.
bool HasWholeTop(const EpochAggregate &aggregate, const vector<KernelResult> &answers, idx_t sent);

// ordered_source.cpp
duckdb::TableFunction OrderedSourceFunction();

// sort_prefix.cpp. A BIGINT that never decreases as the value grows, and is NULL where that is.
Bound SortPrefixOf(Bound value);
duckdb::ScalarFunction SortPrefixFunction();

// estimate.cpp. An operator without rows that claims so many.
LogicalPlan MakeEstimate(duckdb::Binder &binder, idx_t rows);
duckdb::TableFunction EstimateFunction();

// run_stage.cpp. The planner sets it, and a shard matches its part of an aggregate with it.
inline void (*match_stage)(duckdb::Optimizer &optimizer, LogicalPlan &plan, FactsState &state) = nullptr;

// latest_rows.cpp, which a shard needs too. Returns whether the plan has such a sort.
bool PlanLatestRows(duckdb::LogicalOperator &plan);

} // namespace lbx
