// Some of DuckDB's rules need time and memory that grow with the third or fourth power of a plan's joins, and look for
// no interrupt. So the number of joins is limited, and while a plan with many is optimized, its allocations count
// against the memory limit and notice a cancel.
#pragma once
#include "../passes/passes.hpp"
#include "Plugins/DuckDBScan/heap.hpp"

#include <optional>

namespace lbx {

// Throws for a plan with more joins than are planned.
BindPass RefuseManyJoins;

// Lives while the plan is optimized.
class ManyJoinsScope {
public:
	ManyJoinsScope(ClientContext &context, const duckdb::LogicalOperator &plan);

private:
	std::optional<HeapAccount> account;
	std::optional<HeapScope> scope;
};

} // namespace lbx
