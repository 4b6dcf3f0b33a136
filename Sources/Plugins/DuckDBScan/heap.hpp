// What functions and aggregates allocate outside of DuckDB's buffer pool: std::vector, hash maps, texts and temporary
// vectors. One rule counts it all: while a call runs, its thread's allocations are reserved in the pool first.
#pragma once
#include "Native/CHeapMeter/include/lbx_heap_meter.h"
#include "engine.hpp"

#include "duckdb/storage/buffer_manager.hpp"

namespace lbx {

// An instance's memory limit. Blocks that count against it may outlive the instance.
class MemoryLimit : public duckdb::enable_shared_from_this<MemoryLimit> {
public:
	explicit MemoryLimit(duckdb::DatabaseInstance &instance);
	// Null for an instance that does not count large values, such as a loader's.
	static MemoryLimit *Of(ClientContext &context);

	// Throws if there is no room.
	void Reserve(idx_t bytes);
	void Release(idx_t bytes);
	// For memory that the pool has counted itself.
	void NoteFreed(idx_t bytes) { freed_bytes += bytes; }

private:
	duckdb::BufferManager &memory;
	const weak_ptr<duckdb::BufferPool> pool;
	// Since the allocators last returned their free pages to the kernel.
	std::atomic<idx_t> freed_bytes{0};
};

// The bytes that one call, or all aggregates of a statement, have on the heap. The first step of them is free. Any
// thread.
class HeapAccount {
public:
	HeapAccount(ClientContext &context, MemoryLimit &limit) : context(context), limit(limit) {}
	~HeapAccount() { Clear(); }

	// Takes note of what was allocated, or freed if negative.
	void Add(int64_t bytes) noexcept;
	// Reserves what was noted, and `more`. Throws if there is no room for that.
	void Reserve(int64_t more = 0);
	void Clear() noexcept;

	ClientContext &context;
	MemoryLimit &limit;

private:
	std::atomic<int64_t> used{0};
	std::atomic<int64_t> reserved{0};
	std::mutex resizing;
};

// While it lives, this thread's allocations go to the account. One that has no room throws, and so does a large one
// after an interrupt.
class HeapScope : private lbx_heap_meter {
public:
	// For destructors, nothing is refused.
	enum class Mode { REFUSING, COUNTING };

	explicit HeapScope(HeapAccount &account, Mode mode = Mode::REFUSING);
	~HeapScope();

	// Whether the process has the operators of CHeapMeter. Without them only DuckDB's vectors are counted.
	static bool SeesOperators() { return lbx_heap_meter_exchange != nullptr; }
	// The limit that may refuse an allocation of this thread now, or null.
	static MemoryLimit *RefusingLimit();

	idx_t LargestArrayBytes() const { return array_bytes_max; }

	// While it lives, this thread has no scope.
	class Pause {
	public:
		Pause() : scope(Exchange(nullptr)) {}
		~Pause() { Exchange(scope); }

	private:
		HeapScope *const scope;
	};

private:
	static HeapScope *Exchange(HeapScope *next);
	static void Admit(lbx_heap_meter *meter, size_t size);

	HeapAccount &account;
	const Mode mode;
	HeapScope *outer;
};

// Makes a plan's aggregates count their states. It hides their bind data, so no pass may follow.
void CountAggregateStates(ClientContext &context, duckdb::LogicalOperator &plan);

} // namespace lbx
