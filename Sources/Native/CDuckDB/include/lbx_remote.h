// Statements over tables of another SQL engine. Such a table stands in a statement as
//
//   lbx_remote(engine's name, its dialect, a query of its own with the columns c0, c1, ..., [their types here])
//
// and each largest part of the plan that means the same there is replaced by that engine's answer. Dialects: trino, starrocks, and mysql, whose
// texts do not compare by their bytes.
#pragma once
#include "lbx_scan.h"

#ifdef __cplusplus
extern "C" {
#endif

// Returns a malloc'ed query that gives here, in these types, what `sql` gives at the engine; or NULL, which fails the statement. It is called while a
// statement is planned, and must not use its connection.
typedef char *(*lbx_remote_read)(void *context, const char *engine, const char *sql, const char *const *types, size_t type_count);

// Once an instance.
void lbx_remote_install(duckdb_connection connection);
// While `read` is NULL such statements can be prepared, but not run.
void lbx_remote_set(duckdb_connection connection, lbx_remote_read read, void *context);

#ifdef __cplusplus
}
#endif
