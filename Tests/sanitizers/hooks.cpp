// What a program needs to run under a sanitizer. scripts/sanitize links this file with `--wrap` for each `__wrap_`
// symbol below, so that the product has no code for sanitizers and no new lock or DuckDB instance can be forgotten.
#include "duckdb.h"
#include "duckdb/main/config.hpp"

#include <cstdlib>
#include <sanitizer/tsan_interface.h>
#include <sys/resource.h>

extern "C" {

// A loader limits its data segment, and a sanitizer's shadow memory is far larger. The sanitizer calls this too,
// before it can run instrumented code.
int __real_setrlimit(int resource, const rlimit *limit);
__attribute__((disable_sanitizer_instrumentation)) int __wrap_setrlimit(int resource, const rlimit *limit) {
	return resource == RLIMIT_DATA ? 0 : __real_setrlimit(resource, limit);
}

// DuckDB's own jemalloc would hide a write past a vector, and make reused memory look like a race.
duckdb_state __real_duckdb_open_ext(const char *path, duckdb_database *database, duckdb_config config, char **error);
duckdb_state __wrap_duckdb_open_ext(const char *path, duckdb_database *database, duckdb_config config, char **error) {
	using namespace duckdb;
	reinterpret_cast<DBConfig *>(config)->allocator = make_uniq<Allocator>(
		[](PrivateAllocatorData *, idx_t size) { return data_ptr_t(malloc(size)); },
		[](PrivateAllocatorData *, data_ptr_t block, idx_t) { free(block); },
		[](PrivateAllocatorData *, data_ptr_t block, idx_t, idx_t size) { return data_ptr_t(realloc(block, size)); },
		nullptr);
	return __real_duckdb_open_ext(path, database, config, error);
}

// An uncontended Mutex of Swift is an inlined atomic, which ThreadSanitizer sees. A contended one changes hands in the
// runtime and the kernel, which it does not see.
#if __has_feature(thread_sanitizer)
#define SWIFT_METHOD __attribute__((swiftcall))
#define SELF __attribute__((swift_context)) void *mutex

SWIFT_METHOD void __real_$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF(uint32_t thread, SELF);
SWIFT_METHOD void __wrap_$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF(uint32_t thread, SELF) {
	__real_$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF(thread, mutex);
	__tsan_acquire(mutex);
}

SWIFT_METHOD void __real_$s15Synchronization12_MutexHandleV11_unlockSlowyyF(SELF);
SWIFT_METHOD void __wrap_$s15Synchronization12_MutexHandleV11_unlockSlowyyF(SELF) {
	__tsan_release(mutex);
	__real_$s15Synchronization12_MutexHandleV11_unlockSlowyyF(mutex);
}

// DuckDB is not instrumented, so the atomics that order the end of a failed statement's states are not seen.
__attribute__((disable_sanitizer_instrumentation)) const char *__tsan_default_suppressions() {
	return "race:duckdb::*State::~*State\n";
}
#endif
}
