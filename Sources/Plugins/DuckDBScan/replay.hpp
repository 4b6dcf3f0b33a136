// A query that calls functions of the session runs again for their answers, and must then ask the same. So what volatile functions gave in one run
// (random(), nextval(), a lock) is kept, and the next run's calls get it in the same order before anything new is drawn.
//
// The order is that of one thread. A scan on several threads, or more values than are worth keeping on the off chance, make a run untrusted: its
// calls are dropped, and the query runs again with one thread a scan.
#pragma once
#include "engine.hpp"

#include <mutex>
#include <optional>

namespace lbx {

class Replay {
public:
	// That of the statement that runs; null where there is none.
	static shared_ptr<Replay> Of(ClientContext &context);

	// When the first run began.
	duckdb::timestamp_t Started(duckdb::timestamp_t now);
	// The seed of the first run's samples.
	uint32_t Seed(uint32_t drawn);
	// Whether a scan with work for several threads may have them.
	bool AllowsThreads();
	// Runs a volatile function over a chunk.
	void Draw(const string &name, const duckdb::scalar_function_t &function, duckdb::DataChunk &arguments, duckdb::ExpressionState &state, duckdb::Vector &result);
	// The query runs again. False where the next run may not ask what the last one did.
	bool Rewind();
	// The query does not run again.
	void End();

private:
	struct Tape {
		vector<duckdb::Value> values;
		idx_t next = 0;
	};

	std::mutex lock;
	// By a function's name and arguments.
	std::unordered_map<string, Tape> tapes;
	std::optional<duckdb::timestamp_t> started;
	std::optional<uint32_t> seed;
	idx_t kept = 0;
	bool has_drawn = false;
	bool is_doubtful = false;
	bool is_strict = false;
	bool is_over = false;
};

// Gives another value each time, as random().
bool IsDrawn(const string &function);
// Takes the number of a session, for which it does something, as lbx_nextval().
bool IsOfSession(const duckdb::ScalarFunction &function);
// Of those, the ones that stand for a function whose statements the session runs.
bool CallsSession(const duckdb::ScalarFunction &function);
// Held around each of their calls: a session's state has no locks, and a scan calls them from several threads.
std::unique_lock<std::recursive_mutex> LockSession(duckdb::ExpressionState &state);

// Makes the engine's own volatile functions go through the statement's replay.
void ReplayVolatile(ClientContext &context);

} // namespace lbx
