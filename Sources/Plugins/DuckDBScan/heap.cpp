#include "heap.hpp"

#include "duckdb/main/database.hpp"
#include "duckdb/storage/buffer/buffer_pool.hpp"

namespace lbx {

using namespace duckdb;

MemoryLimit::MemoryLimit(DatabaseInstance &instance)
	: memory(BufferManager::GetBufferManager(instance)), pool(instance.config.buffer_pool) {}

void MemoryLimit::Reserve(idx_t bytes) {
	HeapScope::Pause pause;
	memory.ReserveMemory(bytes);
	// Allocators keep freed pages, and a block of another size does not use them again.
	auto most = memory.GetMaxMemory();
	if (idx_t freed = freed_bytes; freed > most / 8 && memory.GetUsedMemory() + freed > most) {
		freed_bytes = 0;
		Allocator::FlushAll();
	}
}

void MemoryLimit::Release(idx_t bytes) {
	if (auto alive = pool.lock()) {
		alive->UpdateUsedMemory(MemoryTag::EXTENSION, -int64_t(bytes));
		NoteFreed(bytes);
	}
}

void HeapAccount::Add(int64_t bytes) noexcept {
	if (bytes == 0) {
		return;
	}
	auto now = used += bytes;
	// A call may free what was allocated before it.
	while (now < 0 && !used.compare_exchange_weak(now, 0)) {
	}
	if (reserved - now > LBX_HEAP_STEP_BYTES && reserved > 0) {
		std::lock_guard guard(resizing);
		auto surplus = MaxValue<int64_t>(reserved - MaxValue<int64_t>(used, 0), 0);
		reserved -= surplus;
		limit.Release(surplus);
	}
}

void HeapAccount::Reserve(int64_t more) {
	if (used + more - reserved >= LBX_HEAP_STEP_BYTES) {
		std::lock_guard guard(resizing);
		auto missing = MaxValue<int64_t>(used + more - reserved, 0);
		limit.Reserve(missing);
		reserved += missing;
	}
	if (more > 0) {
		used += more;
	}
}

void HeapAccount::Clear() noexcept {
	used = 0;
	if (reserved > 0) {
		std::lock_guard guard(resizing);
		limit.Release(reserved.exchange(0));
	}
}

static thread_local HeapScope *threads_scope = nullptr;

HeapScope::HeapScope(HeapAccount &account, Mode mode) : lbx_heap_meter{0, 0, Admit}, account(account), mode(mode) {
	outer = Exchange(this);
}

HeapScope::~HeapScope() {
	Exchange(outer);
	account.Add(bytes);
}

HeapScope *HeapScope::Exchange(HeapScope *next) {
	if (SeesOperators()) {
		lbx_heap_meter_exchange(next);
	}
	return std::exchange(threads_scope, next);
}

MemoryLimit *HeapScope::RefusingLimit() {
	auto scope = threads_scope;
	return scope && scope->mode == Mode::REFUSING && std::uncaught_exceptions() == 0 ? &scope->account.limit : nullptr;
}

void HeapScope::Admit(lbx_heap_meter *meter, size_t size) {
	// More than any machine has, and far from an overflow.
	static constexpr size_t BYTES_MAX = size_t(1) << 56;
	if (!RefusingLimit()) {
		return;
	}
	auto &scope = static_cast<HeapScope &>(*meter);
	Pause pause;
	scope.account.Add(std::exchange(scope.bytes, 0));
	if (scope.account.context.IsInterrupted()) {
		throw InterruptException();
	}
	auto wanted = int64_t(MinValue(size, BYTES_MAX));
	scope.account.Reserve(wanted);
	// The allocation adds it again.
	scope.bytes = -wanted;
}

} // namespace lbx
