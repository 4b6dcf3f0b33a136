// Conditions of an aggregate that the bounds of row groups decide, such as a range of a second time column. Their
// constants move with the clock, so neither a rollup nor the name of a partial should have them.
#pragma once
#include "lbx_acceleration.h"

#ifdef __cplusplus
extern "C" {
#endif

// The row groups of a slice that the aggregate's time range reaches, and in which some row may fail such a condition.
typedef struct lbx_unproven_rows {
	bool exist;
	int64_t time_min, time_max; // min > max: all are NULL
} lbx_unproven_rows;

// Returns whether it has such conditions. If so it fills one entry for each term, and one for each slice.
bool lbx_aggregate_read_bounds(const lbx_aggregate *aggregate, bool *is_bounded, lbx_unproven_rows *slices);

#ifdef __cplusplus
}
#endif
