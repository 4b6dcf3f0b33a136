// Faults of memory and their signals: pages of mapped files that cannot be read, and a process that must end.
#pragma once
#include <signal.h>
#include <stddef.h>
#include <stdint.h>

// From now on a page of these bytes that cannot be read (the file was cut off, the disk fails) is zeroes, and the mapping is marked.
// Returns the mapping's number, or -1 when there are too many: its pages end the process then, as all pages do otherwise.
int32_t lbx_mapping_guard(const void *start, size_t count);

// Before the mapping goes.
void lbx_mapping_forget(int32_t number);

// Not 0 once a page of the mapping could not be read. Valid until the mapping is forgotten; never NULL.
const uint8_t *lbx_mapping_damage(int32_t number);

// Pages of all mappings so far that could not be read.
uint64_t lbx_damage_count(void);

// For a handler of SIGBUS: whether the fault was one of those and the load may be tried again.
int lbx_mapping_fill(const siginfo_t *info);

// From now on a signal that ends the process does so at once: every socket is shut first, so that whoever waits for an answer knows, and
// what tells where it happened (the handlers there were before) runs in a copy of the process that holds no file and no lock.
void lbx_end_at_once(void);

// Gives the calling thread a stack for signals, so that one that has used up its own can still tell. NULL where it has one. The thread frees
// it when it ends.
void *lbx_signal_stack_make(void);
void lbx_signal_stack_free(void *stack);
