// DuckDB takes the memory for the intermediate results of an expression from an allocator that its limit does not see,
// so a chain of calls on one large text can take any amount. An instance gets an allocator that reserves each large
// block in the buffer pool first. The pool's own allocator takes its blocks from there too, and has counted them.
//
// A function's temporary vectors come from the process's default allocator, which knows no instance. Its large blocks
// count against the limit of the call that makes them (heap.hpp), until they are freed.
#include "growth.hpp"
#include "heap.hpp"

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
	explicit CountedBlocks(DatabaseInstance &instance) : limit(make_shared_ptr<MemoryLimit>(instance)) {}

	void Release(idx_t size) {
		if (size >= COUNTED_BYTES_MIN) {
			is_counted_by_pool ? limit->NoteFreed(size) : limit->Release(size);
		}
	}

	template <class F>
	data_ptr_t Reserving(idx_t size, const F &allocate) {
		if (size >= COUNTED_BYTES_MIN) {
			limit->Reserve(is_counted_by_pool ? 0 : size);
		}
		try {
			return allocate();
		} catch (...) {
			Release(size);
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
		own.Release(size);
	}

	static data_ptr_t Reallocate(PrivateAllocatorData *data, data_ptr_t block, idx_t old_size, idx_t size) {
		auto &own = data->Cast<CountedBlocks>();
		auto moved = own.Reserving(size, [&] { return own.plain->ReallocateData(block, old_size, size); });
		own.Release(old_size);
		return moved;
	}

	const shared_ptr<MemoryLimit> limit;
	// The pool's blocks, and what was allocated before, keep referring to it.
	unique_ptr<Allocator> plain;
};

// The default allocator's functions.
class DefaultBlocks {
public:
	static data_ptr_t Allocate(PrivateAllocatorData *data, idx_t size) {
		auto limit = size >= COUNTED_BYTES_MIN ? HeapScope::RefusingLimit() : nullptr;
		if (!limit) {
			return Allocator::DefaultAllocate(data, size);
		}
		limit->Reserve(size);
		auto block = Allocator::DefaultAllocate(data, size);
		if (!block) {
			limit->Release(size);
			return nullptr;
		}
		HeapScope::Pause pause;
		std::lock_guard guard(All().lock);
		All().limits[block] = limit->shared_from_this();
		return block;
	}

	static void Free(PrivateAllocatorData *data, data_ptr_t block, idx_t size) {
		if (size >= COUNTED_BYTES_MIN) {
			HeapScope::Pause pause;
			std::lock_guard guard(All().lock);
			if (auto counted = All().limits.extract(block)) {
				counted.mapped()->Release(size);
			}
		}
		Allocator::DefaultFree(data, block, size);
	}

	static data_ptr_t Reallocate(PrivateAllocatorData *data, data_ptr_t block, idx_t old_size, idx_t size) {
		if (MaxValue(old_size, size) < COUNTED_BYTES_MIN) {
			return Allocator::DefaultReallocate(data, block, old_size, size);
		}
		auto moved = Allocate(data, size);
		if (moved) {
			memcpy(moved, block, MinValue(old_size, size));
			Free(data, block, old_size);
		}
		return moved;
	}

private:
	// Never destroyed: blocks are freed while the process exits.
	static DefaultBlocks &All() {
		static const auto all = new DefaultBlocks();
		return *all;
	}

	std::mutex lock;
	std::unordered_map<data_ptr_t, shared_ptr<MemoryLimit>> limits;
};

void CountDefaultBlocks() {
	auto &shared = Allocator::DefaultAllocator();
	// In this order, since other instances may run.
	shared.*MemberOf(FreeFunction()) = DefaultBlocks::Free;
	shared.*MemberOf(ReallocateFunction()) = DefaultBlocks::Reallocate;
	shared.*MemberOf(AllocateFunction()) = DefaultBlocks::Allocate;
}

} // namespace

MemoryLimit *MemoryLimit::Of(ClientContext &context) {
	auto blocks = context.db->config.allocator->GetPrivateData();
	return blocks ? blocks->Cast<CountedBlocks>().limit.get() : nullptr;
}

void CountLargeValues(DatabaseInstance &instance) {
	if (instance.config.allocator->GetPrivateData()) {
		return;
	}
	static std::once_flag once;
	std::call_once(once, CountDefaultBlocks);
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
