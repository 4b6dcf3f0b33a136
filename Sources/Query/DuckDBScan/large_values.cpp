// DuckDB takes the memory for the intermediate results of an expression from an allocator that its limit does not see,
// so a chain of calls on one large text can take any amount. An instance gets an allocator that reserves each large
// block in the buffer pool first. The pool's own allocator takes its blocks from there too, and has counted them.
#include "growth.hpp"

#include "duckdb/main/database.hpp"
#include "duckdb/storage/buffer/buffer_pool.hpp"
#include "duckdb/storage/standard_buffer_manager.hpp"

namespace lbx {

using namespace duckdb;

struct AllocateFunction {
	using Type = allocate_function_ptr_t Allocator::*;
	friend Type MemberOf(AllocateFunction);
};
template struct Reveal<AllocateFunction, &Allocator::allocate_function>;

struct FreeFunction {
	using Type = free_function_ptr_t Allocator::*;
	friend Type MemberOf(FreeFunction);
};
template struct Reveal<FreeFunction, &Allocator::free_function>;

struct ReallocateFunction {
	using Type = reallocate_function_ptr_t Allocator::*;
	friend Type MemberOf(ReallocateFunction);
};
template struct Reveal<ReallocateFunction, &Allocator::reallocate_function>;

namespace {

// Smaller blocks are the vectors that every operator has.
constexpr idx_t COUNTED_BYTES_MIN = 1 << 20;

thread_local bool is_counted_by_pool = false;

// One of the functions of the pool's allocator, which are the same for every instance.
template <class RESULT, class... ARGUMENTS>
void MarkAsCounted(RESULT (*&function)(ARGUMENTS...)) {
	static const auto own = function;
	function = [](ARGUMENTS... arguments) {
		struct Mark {
			~Mark() { is_counted_by_pool = before; }
			const bool before = std::exchange(is_counted_by_pool, true);
		} mark;
		return own(arguments...);
	};
}

struct CountedBlocks final : PrivateAllocatorData {
	explicit CountedBlocks(DatabaseInstance &instance)
		: memory(BufferManager::GetBufferManager(instance)), pool(instance.config.buffer_pool) {}

	static idx_t Counted(idx_t size) { return size < COUNTED_BYTES_MIN || is_counted_by_pool ? 0 : size; }

	// Blocks may outlive the buffer manager while the instance closes.
	void Release(idx_t size) {
		if (auto alive = size > 0 ? pool.lock() : nullptr) {
			alive->UpdateUsedMemory(MemoryTag::EXTENSION, -int64_t(size));
		}
	}

	template <class F>
	data_ptr_t Reserving(idx_t size, const F &allocate) {
		auto counted = Counted(size);
		memory.ReserveMemory(counted);
		try {
			return allocate();
		} catch (...) {
			Release(counted);
			throw;
		}
	}

	static data_ptr_t Allocate(PrivateAllocatorData *data, idx_t size) {
		auto &own = data->Cast<CountedBlocks>();
		return own.Reserving(size, [&] { return own.plain->AllocateData(size); });
	}

	static void Free(PrivateAllocatorData *data, data_ptr_t block, idx_t size) {
		auto &own = data->Cast<CountedBlocks>();
		own.plain->FreeData(block, size);
		own.Release(Counted(size));
	}

	static data_ptr_t Reallocate(PrivateAllocatorData *data, data_ptr_t block, idx_t old_size, idx_t size) {
		auto &own = data->Cast<CountedBlocks>();
		auto moved = own.Reserving(size, [&] { return own.plain->ReallocateData(block, old_size, size); });
		own.Release(Counted(old_size));
		return moved;
	}

	BufferManager &memory;
	weak_ptr<BufferPool> pool;
	// The pool's blocks, and what was allocated before, keep referring to it.
	unique_ptr<Allocator> plain;
};

} // namespace

void CountLargeValues(DatabaseInstance &instance) {
	if (instance.config.allocator->GetPrivateData()) {
		return;
	}
	auto &pooled = BufferAllocator::Get(instance);
	MarkAsCounted(pooled.*MemberOf(AllocateFunction()));
	MarkAsCounted(pooled.*MemberOf(FreeFunction()));
	MarkAsCounted(pooled.*MemberOf(ReallocateFunction()));
	auto blocks = make_uniq<CountedBlocks>(instance);
	blocks->plain.reset(instance.config.allocator.get());
	auto counting = make_uniq<Allocator>(CountedBlocks::Allocate, CountedBlocks::Free, CountedBlocks::Reallocate,
	                                     std::move(blocks));
	// The instance is never without an allocator, and its old one now belongs to the new one.
	std::swap(instance.config.allocator, counting);
	(void)counting.release();
}

} // namespace lbx
