// Who holds which lock, and in which order locks are taken: for debug builds, where a lock that is taken twice by its thread or against
// the order seen before ends the process with both places named, instead of hanging it one day.
#pragma once
#include <stdint.h>

// The number of a declaration of locks, the same for all that are made at this place. `file` must live for ever.
uint32_t lbx_lock_kind(const char *file, uint32_t line);

// A number for one lock, never given twice.
uint64_t lbx_lock_number(void);

// Before the calling thread takes a lock. NULL when it may wait for it, or what is wrong, to be read at once.
const char *lbx_lock_taking(uint64_t number, uint32_t kind, const char *file, uint32_t line);

// After the calling thread gave a lock back.
void lbx_lock_given(uint64_t number);
