#include "shared_parts.hpp"
#include "Plugins/AccelerationBasics/plan/expressions.hpp"
#include "Plugins/DuckDBScan/rerun.hpp"

#include "duckdb/storage/buffer_manager.hpp"

namespace lbx::ids {

using namespace duckdb;

namespace {

// The tiles of a page follow each other more closely. Freed memory waits for the next page.
constexpr std::chrono::seconds PART_LIFE(2), POOL_LIFE(60);
constexpr std::chrono::milliseconds SWEEP_PERIOD(250);
// Each of the two takes at most this share of the memory limit, and so many bytes.
constexpr idx_t KEPT_SHARE = 16, KEPT_BYTES_MAX = 256 << 20, PARTS_MAX = 4096;
// The allocator reuses smaller blocks by itself.
constexpr idx_t POOLED_BYTES_MIN = 32 << 10;

idx_t KeptBytesMax(ClientContext &context) {
	return MinValue(BufferManager::GetBufferManager(context).GetMaxMemory() / KEPT_SHARE, KEPT_BYTES_MAX);
}

} // namespace

BlockPool::Block BlockPool::Take(idx_t bytes) {
	if (bytes >= POOLED_BYTES_MIN) {
		std::lock_guard<std::mutex> guard(lock);
		// Of equal blocks the last is the most likely to be in the processor's cache.
		if (auto fit = blocks.lower_bound(bytes); fit != blocks.end() && fit->first <= 2 * bytes) {
			fit = std::prev(blocks.upper_bound(fit->first));
			Block block{fit->second, fit->first};
			held -= block.bytes;
			blocks.erase(fit);
			return block;
		}
		auto unit = NextPowerOfTwo(bytes) / 8;
		bytes = (bytes + unit - 1) / unit * unit;
	}
	auto memory = malloc(bytes);
	return memory ? Block{memory, bytes} : throw std::bad_alloc();
}

void BlockPool::Return(Block block) noexcept {
	if (block.bytes >= POOLED_BYTES_MIN) {
		std::lock_guard<std::mutex> guard(lock);
		if (held + block.bytes <= limit) {
			blocks.emplace(block.bytes, block.memory);
			held += block.bytes;
			return;
		}
	}
	free(block.memory);
}

void BlockPool::Limit(idx_t bytes) noexcept {
	std::lock_guard<std::mutex> guard(lock);
	for (limit = bytes; held > limit; blocks.erase(blocks.begin())) {
		held -= blocks.begin()->first;
		free(blocks.begin()->second);
	}
}

struct SharedParts::Entry final : ObjectCacheEntry {
	explicit Entry(shared_ptr<const Part> part) : part(std::move(part)) {}
	string GetObjectType() override { return "lbx_shared_part"; }
	optional_idx GetEstimatedCacheMemory() const override { return part->Bytes() + 256; }
	const shared_ptr<const Part> part;
};

SharedParts &SharedParts::Of(ClientContext &context) {
	auto &cache = ObjectCache::GetObjectCache(context);
	return *cache.GetOrCreate<SharedParts>(ObjectType(), cache);
}

shared_ptr<const Part> SharedParts::Find(const string &key) {
	std::lock_guard<std::mutex> guard(lock);
	auto found = listed.find(key);
	auto entry = found == listed.end() ? nullptr : found->second.entry.lock();
	if (!entry) {
		return nullptr;
	}
	found->second.read_at = Clock::now();
	hits++;
	return entry->part;
}

void SharedParts::Add(ClientContext &context, const string &key, shared_ptr<const Part> part) {
	auto size = part->Bytes(), bytes_max = IsMemoryShort(context) ? 0 : KeptBytesMax(context);
	std::lock_guard<std::mutex> guard(lock);
	if (bytes + size >= bytes_max || listed.size() >= PARTS_MAX) {
		return;
	}
	auto entry = make_shared_ptr<Entry>(std::move(part));
	auto &own = listed[key];
	bytes += size - own.bytes;
	own = {entry, size, Clock::now()};
	cache.Put(key, std::move(entry));
}

void SharedParts::Prepare(ClientContext &context) {
	pool->Limit(IsMemoryShort(context) ? 0 : KeptBytesMax(context));
	std::unique_lock<std::mutex> guard(lock);
	if (auto now = Clock::now(); now - run_at > SWEEP_PERIOD) {
		run_at = now;
		guard.unlock();
		Expire(false);
	}
}

void SharedParts::Expire(bool drops_all) {
	auto now = Clock::now();
	std::lock_guard<std::mutex> guard(lock);
	if (drops_all || now - run_at > POOL_LIFE) {
		pool->Limit(0);
	}
	for (auto own = listed.begin(); own != listed.end();) {
		if (drops_all || now - own->second.read_at > PART_LIFE || own->second.entry.expired()) {
			cache.Delete(own->first);
			bytes -= own->second.bytes;
			own = listed.erase(own);
		} else {
			own++;
		}
	}
}

lbx_shared_parts SharedParts::Usage() {
	std::lock_guard<std::mutex> guard(lock);
	return {bytes, listed.size(), hits, pool->Bytes()};
}

} // namespace lbx::ids

lbx_shared_parts lbx_shared_parts_expire(duckdb_connection connection, bool drops_all) {
	auto &parts = lbx::ids::SharedParts::Of(lbx::ContextOf(connection));
	parts.Expire(drops_all);
	return parts.Usage();
}
