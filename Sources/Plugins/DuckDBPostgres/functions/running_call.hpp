// Loops deep inside a function have no statement at hand. They find it through their thread.
#pragma once
#include "Plugins/DuckDBScan/heap.hpp"
#include "functions.hpp"

#include <optional>

namespace lbx {

// While it lives, this thread computes a call for the state's statement, and what it allocates counts against the
// memory limit. No call begins after an interrupt: a lambda makes any number of them for one row.
class RunningCall {
public:
	explicit RunningCall(ExpressionState &state);
	~RunningCall();

private:
	ClientContext *const outer;
	std::optional<HeapAccount> account;
	std::optional<HeapScope> scope;
};

// For each round of a loop whose length or result depends on an argument. Throws if the statement was interrupted, or
// if its memory limit has no room for the `bytes` that the loop holds by now. Does nothing outside of a call.
void CheckRunningCall(idx_t bytes = 0);

} // namespace lbx
