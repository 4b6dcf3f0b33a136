// Automatic indexes that are built before any statement has asked for them.
#pragma once
#include "lbx_acceleration.h"

#ifdef __cplusplus
extern "C" {
#endif

// Has the kernels index a column in the next few row groups from `*group` on, and advances that. Returns whether some
// are left. A column that no index would serve, or a damaged row group, ends it.
bool lbx_snapshot_build_index(const lbx_snapshot *snapshot, uint32_t column, const lbx_kernels *kernels,
                              uint64_t *group);

#ifdef __cplusplus
}
#endif
