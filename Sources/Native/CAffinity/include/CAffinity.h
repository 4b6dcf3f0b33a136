// Processor affinity, which Swift's Glibc overlay lacks.
#pragma once
#include <stdbool.h>
#include <stdint.h>

enum { LBX_AFFINITY_PROCESSORS_MAX = 1024 };

// Whether a thread may run on a processor.
bool lbx_affinity_contains(int32_t thread, int32_t processor);

// Restricts a thread to these processors. False if the kernel refuses.
bool lbx_affinity_set(int32_t thread, const int32_t *processors, int32_t count);
