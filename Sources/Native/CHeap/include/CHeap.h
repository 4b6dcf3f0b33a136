// The C allocator's controls, which Swift's Glibc overlay lacks.
#pragma once

// Gives the free pages of glibc's and DuckDB's allocators back to the kernel.
void lbx_heap_trim(void);
