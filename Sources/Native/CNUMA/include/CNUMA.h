// Keeps a thread on the processors of one NUMA node.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// Restricts the calling thread to those of `processors` that its process may use. False if there are none.
bool lbx_numa_pin(const int32_t *processors, size_t count);
