// The kernels evaluate each expression by itself, filters first and keys one after the other. So that they do not read
// a JSON document once for each path, the first expression that needs one looks up all paths of the plan in it
// (shared_paths.hpp), and the run keeps their values.
#pragma once
#include "Plugins/DuckDBScan/decode.hpp"
#include "kernel_plan.hpp"

namespace lbx {

// Gives the plan its `documents`, and the expressions that read them their `over_paths`.
void SharePaths(KernelPlan &plan);

// Of one run.
class DocumentCache {
public:
	DocumentCache(ClientContext &context, const KernelPlan &plan, const Snapshot &dataset);
	~DocumentCache();

	// Sets `values`, one vector for each path. They are valid as long as the cache. False if a document was refused,
	// if the rows lie far apart, or once the cache has its share of the memory.
	bool Read(const vector<DocumentPath> &paths, idx_t group, const Slice &rows, Vector *values);

private:
	struct Column;
	Column *ColumnOf(idx_t group, uint32_t slot, bool may_add);
	bool Parse(Column &column, idx_t group, uint32_t slot, const Slice &rows);

	ClientContext &context;
	const KernelPlan &plan;
	const Snapshot &dataset;
	std::atomic<int64_t> bytes_left;
	std::mutex lock;
	std::map<std::pair<idx_t, uint32_t>, unique_ptr<Column>> columns;
};

} // namespace lbx
