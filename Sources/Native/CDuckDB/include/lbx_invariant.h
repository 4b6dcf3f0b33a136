// Where the plugins report a broken invariant. DuckDBKit calls this once, before it opens the first instance.
#pragma once
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

// `report` logs and counts a failure, and may be called on any thread.
void lbx_invariant_install(void (*report)(const char *rule, const char *place), bool runs_costly_checks);

#ifdef __cplusplus
}
#endif
