// What a plan may conclude from the rows and keys of its relations.
#pragma once
#include "dimension.hpp"

namespace lbx {

// The rows of a scan, if a plan may be fitted to them: a dataset that is wholly here, and of which no policy hides any.
shared_ptr<Snapshot> ReadableRows(ClientContext &context, duckdb::LogicalOperator &scan);
// The same, or a table's rows as the statement sees them. `AssumeRows` must follow if the plan is fitted to them.
shared_ptr<Snapshot> CurrentRows(ClientContext &context, duckdb::LogicalGet &scan);
// The plan holds only while the columns of the scan have these rows.
void AssumeRows(ClientContext &context, duckdb::LogicalGet &scan, const shared_ptr<Snapshot> &rows);
// Whether the scan is of a table that has a key among the columns. The plan then holds only while it has.
bool AssumeKey(ClientContext &context, duckdb::LogicalGet &scan, const vector<column_t> &columns);
// The rows of a dataset by one column, or by `key`, which widens it. Null if a value repeats, or
// its index is too large or not built yet.
shared_ptr<const Dimension> DimensionByKey(ClientContext &context, duckdb::LogicalGet &scan, const Expression &key);

class KeyProver : public PlanKnowledge {
public:
	using PlanKnowledge::PlanKnowledge;
	bool HasProvenKey(duckdb::LogicalGet &scan, const vector<column_t> &columns) override;

private:
	bool IsKeyOfDataset(duckdb::LogicalGet &scan, column_t column);

	// By a snapshot's serial and a column.
	std::map<std::pair<uint64_t, column_t>, bool> proven_keys;
};

} // namespace lbx
