// What the plans that run on ids keep between statements (Plugins/AccelerationRuntime/id_plans).
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct lbx_shared_parts {
	uint64_t bytes, entries, hits;
	uint64_t free_bytes; // that wait to be used again
} lbx_shared_parts;

// Drops the parts that no statement has read for a while, or all, and returns what is left. Any thread may call it.
lbx_shared_parts lbx_shared_parts_expire(duckdb_connection connection, bool drops_all);

#ifdef __cplusplus
}
#endif
