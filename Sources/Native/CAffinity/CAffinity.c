#define _GNU_SOURCE
#include "CAffinity.h"
#include <sched.h>

bool lbx_affinity_contains(int32_t thread, int32_t processor) {
	cpu_set_t set;
	return sched_getaffinity(thread, sizeof set, &set) == 0 && CPU_ISSET(processor, &set);
}

bool lbx_affinity_set(int32_t thread, const int32_t *processors, int32_t count) {
	cpu_set_t set;
	CPU_ZERO(&set);
	for (int32_t i = 0; i < count; i++)
		CPU_SET(processors[i], &set);
	return sched_setaffinity(thread, sizeof set, &set) == 0;
}
