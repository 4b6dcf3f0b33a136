#define _GNU_SOURCE
#include "CHeap.h"

#include <dlfcn.h>
#include <malloc.h>

typedef int (*mallctl_function)(const char *name, void *old, size_t *old_size, void *new, size_t new_size);

void lbx_heap_trim(void) {
	malloc_trim(0);
	// DuckDB has a jemalloc of its own. 4096 stands for all arenas.
	mallctl_function mallctl = dlsym(RTLD_DEFAULT, "duckdb_je_mallctl");
	if (mallctl)
		mallctl("arena.4096.purge", NULL, NULL, NULL, 0);
}
