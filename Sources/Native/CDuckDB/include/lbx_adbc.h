// Queries of other servers through ADBC (arrow.apache.org/adbc): a driver is a library that gives a query's rows as a stream of Arrow arrays.
#pragma once
#include <duckdb.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

// Has the driver in the file `driver` run a query, and keeps its rows in a temporary table of the connection, which must not be there.
// `options` are `count` names, each with its value behind it. Blocks. Returns NULL, or a malloc'ed message.
char *lbx_adbc_fetch(duckdb_connection connection, const char *driver, const char *const *options, size_t count, const char *query, const char *table);

#ifdef __cplusplus
}
#endif
