#include "cached_objects.hpp"
#include "dependencies.hpp"
#include "rerun.hpp"

#include "duckdb/main/attached_database.hpp"
#include "duckdb/main/database_manager.hpp"

namespace lbx {
using namespace duckdb;

CachedObjects &CachedObjects::Of(ClientContext &context) {
	auto &cache = ObjectCache::GetObjectCache(context);
	return *cache.GetOrCreate<CachedObjects>(ObjectType(), cache);
}

void CachedObjects::Insert(const string &key, lbx_cached_kind kind, shared_ptr<CachedObject> object) {
	std::lock_guard<std::mutex> guard(lock);
	listed[key] = {kind, object};
	cache.Put(key, std::move(object));
}

void CachedObjects::RemoveIf(const std::function<bool(const lbx_cached_object &)> &is_removed) {
	std::unique_lock<std::mutex> guard(lock);
	auto all = listed;
	guard.unlock();
	for (auto &[key, entry] : all) {
		auto object = entry.object.lock();
		if (object && !is_removed({entry.kind, object->relation.c_str(), object->GetEstimatedCacheMemory().GetIndex(),
		                           object->hits, object->build_nanos, !object->source.expired()})) {
			continue;
		}
		// A newer object may have taken the slot meanwhile.
		std::lock_guard<std::mutex> removal(lock);
		if (auto now = listed.find(key); now != listed.end() && now->second.object.lock() == object) {
			listed.erase(now);
			cache.Delete(key);
		}
	}
}

CachedObjects::BuildTurn::BuildTurn(ClientContext &context, const string &name) : objects(Of(context)) {
	// No client is to wait for a thread of low priority, so background work takes no turn from them.
	bool claims = !IsRerun(context);
	std::unique_lock<std::mutex> guard(objects.lock);
	while (objects.building.count(name)) {
		if (context.interrupted) {
			throw InterruptException();
		}
		objects.build_ended.wait_for(guard, std::chrono::milliseconds(10));
	}
	if (claims) {
		claim = objects.building.insert(name).first;
	}
}

CachedObjects::BuildTurn::~BuildTurn() {
	if (claim) {
		std::lock_guard<std::mutex> guard(objects.lock);
		objects.building.erase(*claim);
		objects.build_ended.notify_all();
	}
}

bool IsMemoryShort(ClientContext &context) {
	auto &buffers = BufferManager::GetBufferManager(context);
	auto half = buffers.GetMaxMemory() / 2;
	return buffers.GetUsedMemory() > half &&
	       buffers.GetUsedMemory() > half + CachedObjects::Of(context).ReclaimableBytes();
}

static ClientContext &LedgerContext(duckdb_connection connection) {
	return *reinterpret_cast<Connection *>(connection)->context;
}

// Both parts of the name may have dots of their own.
static bool HasRelation(const CatalogState &state, const string &relation) {
	for (auto dot = relation.find('.'); dot != string::npos; dot = relation.find('.', dot + 1)) {
		if (FindEntry(state, relation.substr(0, dot), relation.substr(dot + 1))) {
			return true;
		}
	}
	return false;
}

} // namespace lbx

using namespace lbx;

void lbx_cached_objects_visit(duckdb_connection connection, void *context,
                              bool (*visit)(void *context, const lbx_cached_object *object)) {
	CachedObjects::Of(LedgerContext(connection)).RemoveIf([&](auto &object) { return visit(context, &object); });
}

bool lbx_relation_is_published(duckdb_connection connection, const char *relation) {
	for (auto &database : DatabaseManager::Get(LedgerContext(connection)).GetDatabases()) {
		auto &catalog = database->GetCatalog();
		if (catalog.GetCatalogType() == "lbx" && HasRelation(*catalog.Cast<RelationCatalog>().State(), relation)) {
			return true;
		}
	}
	return false;
}

uint64_t lbx_memory_limit(duckdb_connection connection) {
	return BufferManager::GetBufferManager(LedgerContext(connection)).GetMaxMemory();
}

void lbx_memory_note_cached(duckdb_connection connection, int64_t bytes) {
	CachedObjects::Of(LedgerContext(connection)).other_cached_bytes += bytes;
}
