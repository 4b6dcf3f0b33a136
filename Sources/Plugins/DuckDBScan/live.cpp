#include "live.hpp"

#include <cstdlib>
#include <utility>

namespace lbx {

using namespace duckdb;

// Takes over what a callback made, or throws its message.
static shared_ptr<Snapshot> Taken(lbx_snapshot *made, char *error) {
	if (!made) {
		string message = error ? error : "rows of a relation could not be made";
		free(error);
		throw InvalidInputException("%s", message);
	}
	auto result = std::move(made->snapshot);
	delete made;
	return result;
}

shared_ptr<Snapshot> LiveRows::Facts() const {
	char *error = nullptr;
	auto made = facts(context, &error);
	return Taken(made, error);
}

shared_ptr<Snapshot> LiveRows::Scan(uint64_t token) const {
	char *error = nullptr;
	auto made = scan(context, token, &error);
	return Taken(made, error);
}

static thread_local const std::atomic<bool> *scan_interrupt = nullptr;

// A stream's view waits until it has the statement's rows, and polls lbx_scan_is_interrupted meanwhile.
static shared_ptr<Snapshot> ScanInterruptibly(const LiveRows &rows, uint64_t token, const std::atomic<bool> &flag) {
	struct Restore {
		const std::atomic<bool> *outer;
		~Restore() { scan_interrupt = outer; }
	} restore{std::exchange(scan_interrupt, &flag)};
	return rows.Scan(token);
}

shared_ptr<ScanContext> ScanContext::Of(ClientContext &context) {
	return context.registered_state->GetOrCreate<ScanContext>("lbx_scan", context.interrupted);
}

shared_ptr<Snapshot> ScanContext::Scan(const shared_ptr<LiveRows> &rows) {
	std::lock_guard<std::mutex> guard(lock);
	auto &slot = snapshots[rows];
	if (!slot && is_pinned) {
		throw InvalidInputException("a relation is not among those that were pinned");
	}
	if (!slot) {
		slot = ScanInterruptibly(*rows, token, interrupted);
	}
	return slot;
}

shared_ptr<Snapshot> ScanContext::Peek(const shared_ptr<LiveRows> &rows) {
	return is_pinned ? Scan(rows) : ScanInterruptibly(*rows, token, interrupted);
}

void ScanContext::Pin(Snapshots rows) {
	std::lock_guard<std::mutex> guard(lock);
	snapshots.swap(rows);
	is_pinned = true;
}

void ScanContext::Hold(bool is_wanted) {
	decltype(held) released; // outside the lock: it may unmap an epoch
	std::lock_guard<std::mutex> guard(lock);
	holds = is_wanted;
	released.swap(held);
}

shared_ptr<const CatalogState> ScanContext::Held(const void *catalog, shared_ptr<const CatalogState> published) {
	std::lock_guard<std::mutex> guard(lock);
	return holds ? held.emplace(catalog, published).first->second : published;
}

void ScanContext::QueryEnd() {
	// Let go of after the lock: the snapshots' callbacks may take any time.
	std::map<shared_ptr<LiveRows>, shared_ptr<Snapshot>> ended;
	std::lock_guard<std::mutex> guard(lock);
	if (!is_pinned) {
		ended.swap(snapshots);
	}
}

} // namespace lbx

extern "C" bool lbx_scan_is_interrupted(void) {
	return lbx::scan_interrupt && *lbx::scan_interrupt;
}
