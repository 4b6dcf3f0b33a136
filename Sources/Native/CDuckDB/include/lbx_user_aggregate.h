// What aggregates of an embedding program need beyond DuckDB's C API.
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Makes the function safe in window frames and with ORDER BY. Call it once, before the function is registered.
void lbx_aggregate_flatten_updates(duckdb_aggregate_function function);

#ifdef __cplusplus
}
#endif
