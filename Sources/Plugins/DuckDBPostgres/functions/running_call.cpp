#include "running_call.hpp"

#include "duckdb/execution/expression_executor_state.hpp"
#include "duckdb/storage/buffer_manager.hpp"

namespace lbx {

using namespace duckdb;

namespace {

constexpr idx_t UNCHECKED_BYTES = 1 << 20;

struct ThreadsCall {
	ClientContext *context = nullptr;
	// Up to here there was room.
	idx_t checked_bytes = 0;
};
thread_local ThreadsCall threads_call;

} // namespace

RunningCall::RunningCall(ExpressionState &state) : outer(threads_call.context) {
	auto context = state.root.executor && state.HasContext() ? &state.GetContext() : nullptr;
	if (context && context->interrupted.load(std::memory_order_relaxed)) {
		throw InterruptException();
	}
	if (auto limit = context ? MemoryLimit::Of(*context) : nullptr) {
		scope.emplace(account.emplace(*context, *limit));
	}
	threads_call = {context, UNCHECKED_BYTES};
}

RunningCall::~RunningCall() {
	threads_call = {outer, UNCHECKED_BYTES};
}

void CheckRunningCall(idx_t bytes) {
	auto &call = threads_call;
	if (call.context && call.context->interrupted.load(std::memory_order_relaxed)) {
		throw InterruptException();
	}
	// Where the heap is metered, the loop's allocations have been counted.
	if (call.context && bytes > call.checked_bytes && !(HeapScope::SeesOperators() && HeapScope::RefusingLimit())) {
		// It is there twice while it grows, and when it becomes the result.
		auto &memory = BufferManager::GetBufferManager(*call.context);
		memory.ReserveMemory(2 * bytes);
		memory.FreeReservedMemory(2 * bytes);
		call.checked_bytes = bytes + UNCHECKED_BYTES;
	}
}

} // namespace lbx
