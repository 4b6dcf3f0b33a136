// What the kernels give a host that passes ids from one operator to the next. It asks with an lbx_kernel_request whose
// order is set, and each `emit` has one value with an address:
//
//   the request has        step             count          address of
//   no key, no measure     a scan's number  its rows       a bit for each row of the row group that is selected
//   keys, no measure       a first row      rows           the 32-bit numbers of their groups, in the order of the rows
//   a distinct count       a first row      rows           the 32-bit ids of its input, from any worker
//
// Rows are counted through the selected rows of all scans. An lbx_kernel_numbering comes before numbers and ids.
#pragma once
#include "lbx_kernel_request.h"

#define LBX_EMITS_NUMBERING (-2)
// Any request may end with this step, which has no value. Its count is the values that the run has hashed.
#define LBX_EMITS_HASHED_KEYS (-3)

// What `translate` gives for a value that the target lacks.
#define LBX_ABSENT_ID 0xFFFFFFFFu

// A key domain: a dictionary that numbers values in the order of their arrival. The host must release it.
typedef struct lbx_kernel_domain {
	void *dictionary;
	// It outlives the run, and has the values of a column.
	bool is_stored;
	uint64_t count, bytes;
	void (*release)(void *dictionary);
	// Sets the target's id for each of the source's. Here both count from 1, and 0 is NULL. With `is_kept` the target
	// takes the values that it lacks, and the source keeps the translation. Returns how many values it has hashed.
	size_t (*translate)(void *source, void *target, bool is_kept, const uint32_t *ids, size_t count, uint32_t *result);
} lbx_kernel_domain;

typedef struct lbx_kernel_numbering {
	// All numbers are below it. Among ids the last stands for NULL.
	uint32_t count;
	// What id 0 stands for: an id of the domain, or without a dictionary an integer.
	int64_t first;
	lbx_kernel_domain domain;
} lbx_kernel_numbering;
