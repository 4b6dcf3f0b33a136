// Our entries of DuckDB's object cache. That cache counts them against the memory limit and evicts them when an
// allocation needs the room, but it cannot list them. This directory can, for the memory ledger (lbx_ledger.h).
#pragma once
#include "engine.hpp"
#include "lbx_ledger.h"

#include "duckdb/storage/object_cache.hpp"

#include <condition_variable>
#include <map>
#include <optional>
#include <set>

namespace lbx {

class Snapshot;

struct CachedObject : duckdb::ObjectCacheEntry {
	// Equal names mean equal contents.
	string name;
	// What it was built from. Both are empty for rows that another worker has sent.
	string relation;
	weak_ptr<Snapshot> source;
	int64_t build_nanos = 0;
	std::atomic<uint64_t> hits{0};
};

// There is one for each instance. An object's type `T` has `ObjectType()` and a constant `KIND`.
class CachedObjects final : public duckdb::ObjectCacheEntry {
public:
	explicit CachedObjects(duckdb::ObjectCache &cache) : cache(cache) {}
	static CachedObjects &Of(ClientContext &context);

	template <class T>
	shared_ptr<T> Get(const string &slot) {
		return cache.Get<T>(T::ObjectType() + slot);
	}
	// Replaces the object of that type in the slot.
	template <class T>
	void Put(const string &slot, const shared_ptr<T> &object) {
		Insert(T::ObjectType() + slot, T::KIND, object);
	}
	void RemoveIf(const std::function<bool(const lbx_cached_object &)> &is_removed);

	// The part of the used memory that a statement gets if it needs it.
	idx_t ReclaimableBytes() const { return cache.GetCurrentMemory() + other_cached_bytes; }

	// Lets one statement at a time build the object with a name, so that the others find it cached.
	class BuildTurn {
	public:
		// Waits for the turn, and throws if the statement is interrupted meanwhile.
		BuildTurn(ClientContext &context, const string &name);
		BuildTurn(const BuildTurn &) = delete;
		~BuildTurn();

	private:
		CachedObjects &objects;
		std::optional<std::set<string>::iterator> claim;
	};

	static string ObjectType() { return "lbx_cached"; }
	string GetObjectType() override { return ObjectType(); }
	// Without a size it is never evicted.
	duckdb::optional_idx GetEstimatedCacheMemory() const override { return {}; }

	// See lbx_memory_note_cached.
	std::atomic<int64_t> other_cached_bytes{0};

private:
	struct Listed {
		lbx_cached_kind kind;
		weak_ptr<CachedObject> object;
	};

	void Insert(const string &key, lbx_cached_kind kind, shared_ptr<CachedObject> object);

	duckdb::ObjectCache &cache;
	std::mutex lock;
	std::map<string, Listed> listed;
	std::set<string> building;
	std::condition_variable build_ended;
};

} // namespace lbx
