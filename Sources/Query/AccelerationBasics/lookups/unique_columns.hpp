// The keys of datasets.
#pragma once
#include "dimension.hpp"

namespace lbx {

// The rows of a scan, if a plan may be fitted to them: a dataset that is wholly here, and of which no policy hides any.
shared_ptr<Snapshot> ReadableRows(ClientContext &context, duckdb::LogicalOperator &scan);
// The rows of a dataset by one column, or by `key`, which widens it. Null if a value repeats, or
// its index is too large or not built yet.
shared_ptr<const Dimension> DimensionByKey(ClientContext &context, duckdb::LogicalGet &scan, const Expression &key);

class KeyProver : public PlanKnowledge {
public:
	using PlanKnowledge::PlanKnowledge;
	bool IsProvenKey(duckdb::LogicalGet &scan, column_t column) override;

private:
	// By a snapshot's serial and a column.
	std::map<std::pair<uint64_t, column_t>, bool> proven_keys;
};

} // namespace lbx
