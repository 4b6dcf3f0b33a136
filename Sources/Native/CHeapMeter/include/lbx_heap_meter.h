// C++'s operator new and operator delete, with a meter that a thread can switch on. They replace those of the whole
// process, so only the executable links this target: a program that embeds the library keeps its own.
#pragma once
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define LBX_HEAP_STEP_BYTES (1 << 20)

typedef struct lbx_heap_meter {
	// Allocated less freed. The owner takes from it what it has accounted for.
	int64_t bytes;
	// The largest `new[]` so far.
	size_t array_bytes_max;
	// Called before a `new` of `size` that would bring `bytes` to a step, and may throw. `new[]` does not call it:
	// its callers hold plain pointers, and DuckDB's free one twice if the allocation after a `delete[]` fails.
	void (*admit)(struct lbx_heap_meter *meter, size_t size);
} lbx_heap_meter;

// Sets this thread's meter, or none, and returns the one before. Weak: null in a program without this target.
__attribute__((weak)) lbx_heap_meter *lbx_heap_meter_exchange(lbx_heap_meter *meter);

#ifdef __cplusplus
}
#endif
