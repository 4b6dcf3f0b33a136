// A statement that runs again without acceleration, on a connection of its own (lbx_reruns.h).
#pragma once
#include "../kernels/kernel_plan.hpp"
#include "lbx_reruns.h"

namespace lbx {

// See lbx_certainty.
struct Certainty {
	vector<lbx_column_certainty> columns;
	vector<uint32_t> order;
	int64_t limit = 0;
	bool has_offset = false;
};

// certainty.cpp. Of a plan before the optimizer.
Certainty CertaintyOf(duckdb::LogicalOperator &plan);

// reruns.cpp
void RegisterRerunPasses(ClientContext &context);

} // namespace lbx
