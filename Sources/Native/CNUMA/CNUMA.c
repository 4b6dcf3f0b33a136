#define _GNU_SOURCE
#include "CNUMA.h"
#include <sched.h>
#include <unistd.h>

bool lbx_numa_pin(const int32_t *processors, size_t count) {
	cpu_set_t allowed, wanted;
	if (sched_getaffinity(getpid(), sizeof allowed, &allowed))
		return false;
	CPU_ZERO(&wanted);
	for (size_t i = 0; i < count; i++)
		CPU_SET(processors[i], &wanted);
	CPU_AND(&wanted, &wanted, &allowed);
	return sched_setaffinity(0, sizeof wanted, &wanted) == 0;
}
