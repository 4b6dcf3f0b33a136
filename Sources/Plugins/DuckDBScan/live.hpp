// Live relations: rows that change while plans over them are kept, read at the scan token of a connection.
#pragma once
#include "snapshot.hpp"

#include "duckdb/main/client_context.hpp"
#include "duckdb/main/client_context_state.hpp"

#include <atomic>
#include <map>
#include <mutex>

namespace lbx {

struct CatalogState;

// Where a live relation's facts and rows come from. `release_context` runs when neither a state nor a scan refers to it.
struct LiveRows {
	LiveRows(lbx_live_facts facts, lbx_live_scan scan, void *context, void (*release_context)(void *))
	    : facts(facts), scan(scan), context(context), release_context(release_context) {
	}
	LiveRows(const LiveRows &) = delete;
	~LiveRows() {
		if (release_context) {
			release_context(context);
		}
	}

	// Throw what the callbacks say.
	shared_ptr<Snapshot> Facts() const;
	shared_ptr<Snapshot> Scan(uint64_t token) const;
	void *Context() const { return context; }

	// See lbx_live_indexes. Set before the relation is published.
	vector<string> derived;
	decltype(lbx_live_indexes::has_unique) has_unique = nullptr;
	decltype(lbx_live_indexes::has_key) has_key = nullptr;
	decltype(lbx_live_indexes::find) find = nullptr;

private:
	const lbx_live_facts facts;
	const lbx_live_scan scan;
	void *const context;
	void (*const release_context)(void *context);
};

// What a connection's statements read at. One snapshot a relation and query: the scans of one query agree.
class ScanContext final : public duckdb::ClientContextState {
public:
	using Snapshots = std::map<shared_ptr<LiveRows>, shared_ptr<Snapshot>>;
	explicit ScanContext(const std::atomic<bool> &interrupted) : interrupted(interrupted) {}
	static shared_ptr<ScanContext> Of(ClientContext &context);

	// All later statements read these, and no other live relation.
	void Pin(Snapshots rows);
	bool IsPinned() const { return is_pinned; }

	shared_ptr<Snapshot> Scan(const shared_ptr<LiveRows> &rows);
	// As Scan, but the rows are not kept for a statement, which may never run.
	shared_ptr<Snapshot> Peek(const shared_ptr<LiveRows> &rows);
	void QueryEnd() override;

	// While it holds, the connection's transactions all read a catalog as the first of them found it. A transaction of DuckDB's would end with any error.
	void Hold(bool is_wanted);
	shared_ptr<const CatalogState> Held(const void *catalog, shared_ptr<const CatalogState> published);

	std::atomic<uint64_t> token {0};

private:
	const std::atomic<bool> &interrupted;
	std::mutex lock;
	bool holds = false;
	std::map<const void *, shared_ptr<const CatalogState>> held;
	Snapshots snapshots;
	bool is_pinned = false;
};

} // namespace lbx
