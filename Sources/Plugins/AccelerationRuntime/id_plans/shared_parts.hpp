// What an instance keeps between the runs of id plans, for a few seconds: the relations and columns that the other
// tiles of a page will ask for, and freed memory, whose pages would otherwise be faulted in again.
#pragma once
#include "Plugins/DuckDBScan/cached_objects.hpp"
#include "lbx_id_plans.h"

#include <chrono>

namespace lbx::ids {

using Clock = std::chrono::steady_clock;

// Immutable once it is complete.
struct Part {
	virtual ~Part() = default;
	// Of the memory that it owns.
	virtual idx_t Bytes() const = 0;
};

// Any thread may use it. Blocks outlive their instance, so it refers to none.
class BlockPool {
public:
	struct Block {
		void *memory = nullptr;
		idx_t bytes = 0;
	};

	~BlockPool() { Limit(0); }
	Block Take(idx_t bytes);
	void Return(Block block) noexcept;
	// Frees what is above the limit.
	void Limit(idx_t bytes) noexcept;
	idx_t Bytes() const { return held; }

private:
	std::mutex lock;
	std::multimap<idx_t, void *> blocks;
	std::atomic<idx_t> held{0};
	idx_t limit = 0;
};

// Parts are entries of DuckDB's object cache, which counts them against the memory limit and evicts them for room.
class SharedParts final : public duckdb::ObjectCacheEntry {
public:
	explicit SharedParts(duckdb::ObjectCache &cache) : cache(cache) {}
	static SharedParts &Of(ClientContext &context);

	shared_ptr<const Part> Find(const string &key);
	void Add(ClientContext &context, const string &key, shared_ptr<const Part> part);
	// Before a run.
	void Prepare(ClientContext &context);
	// Drops what nobody has read for a while, or everything.
	void Expire(bool drops_all);
	lbx_shared_parts Usage();

	static string ObjectType() { return "lbx_shared_parts"; }
	string GetObjectType() override { return ObjectType(); }
	duckdb::optional_idx GetEstimatedCacheMemory() const override { return {}; }

	const shared_ptr<BlockPool> pool = duckdb::make_shared_ptr<BlockPool>();

private:
	struct Entry;
	struct Listed {
		weak_ptr<Entry> entry;
		idx_t bytes;
		Clock::time_point read_at;
	};

	duckdb::ObjectCache &cache;
	std::mutex lock;
	std::unordered_map<string, Listed> listed;
	idx_t bytes = 0, hits = 0;
	Clock::time_point run_at;
};

} // namespace lbx::ids
