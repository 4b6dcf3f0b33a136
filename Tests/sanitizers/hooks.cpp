// What a program needs to run under a sanitizer. scripts/sanitize links this file with `--wrap` for each `__wrap_`
// symbol below, so that the product has no code for sanitizers and no new lock can be forgotten.
#include <cstdint>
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

// Whoever resumes a continuation releases its task, but the runtime acquires it only if the task had been suspended by
// then. Otherwise the task goes straight on, through one of these two functions.
#define ASYNC_FUNCTION __attribute__((swiftasynccall, disable_sanitizer_instrumentation))
#define ASYNC_CONTEXT __attribute__((swift_async_context)) void *context

SWIFT_METHOD void *swift_task_getCurrent();

ASYNC_FUNCTION void __real_swift_task_switch(ASYNC_CONTEXT, void *resume, void *executor, void *witness);
ASYNC_FUNCTION void __wrap_swift_task_switch(ASYNC_CONTEXT, void *resume, void *executor, void *witness) {
	__tsan_acquire(swift_task_getCurrent());
	return __real_swift_task_switch(context, resume, executor, witness);
}

SWIFT_METHOD void __real_swift_task_dealloc(void *block);
SWIFT_METHOD void __wrap_swift_task_dealloc(void *block) {
	__tsan_acquire(swift_task_getCurrent());
	__real_swift_task_dealloc(block);
}

// DuckDB is not instrumented, and hands a task to another thread through a queue without a lock.
#define SCHEDULE_TASK(prefix)                                                                                          \
	prefix##_ZN6duckdb12TaskExecutor12ScheduleTaskENS_10unique_ptrINS_4TaskESt14default_deleteIS2_ELb1EEE

void SCHEDULE_TASK(__real_)(void *executor, void **task);
void SCHEDULE_TASK(__wrap_)(void *executor, void **task) {
	__tsan_release(*task);
	SCHEDULE_TASK(__real_)(executor, task);
}

uint8_t __real__ZN6duckdb16BaseExecutorTask7ExecuteENS_17TaskExecutionModeE(void *task, uint8_t mode);
uint8_t __wrap__ZN6duckdb16BaseExecutorTask7ExecuteENS_17TaskExecutionModeE(void *task, uint8_t mode) {
	__tsan_acquire(task);
	return __real__ZN6duckdb16BaseExecutorTask7ExecuteENS_17TaskExecutionModeE(task, mode);
}

// Nor are the atomics seen that order the end of a failed statement's states, a pipeline's start and its progress, or
// the levels of a window's segment tree.
__attribute__((disable_sanitizer_instrumentation)) const char *__tsan_default_suppressions() {
	return "race:duckdb::*State::~*State\n"
		   "race:duckdb::PhysicalTableScan::GetProgress\n"
		   "race:duckdb::WindowSegmentTreePart::\n";
}
#endif
}

// DuckDB's own jemalloc would hide a write past a vector, and make reused memory look like a race. These take the place
// of the functions behind both an instance's allocator and that of temporary vectors.
namespace duckdb {

struct PrivateAllocatorData;

struct Allocator {
	static unsigned char *DefaultAllocate(PrivateAllocatorData *, size_t size);
	static void DefaultFree(PrivateAllocatorData *, unsigned char *block, size_t);
	static unsigned char *DefaultReallocate(PrivateAllocatorData *, unsigned char *block, size_t, size_t size);
};

unsigned char *Allocator::DefaultAllocate(PrivateAllocatorData *, size_t size) {
	return static_cast<unsigned char *>(malloc(size));
}

void Allocator::DefaultFree(PrivateAllocatorData *, unsigned char *block, size_t) {
	free(block);
}

unsigned char *Allocator::DefaultReallocate(PrivateAllocatorData *, unsigned char *block, size_t, size_t size) {
	return static_cast<unsigned char *>(realloc(block, size));
}

} // namespace duckdb
