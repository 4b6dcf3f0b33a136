// Objects of our own in DuckDB's `system` catalog, where names without a schema and names in pg_catalog and
// information_schema are looked up: views, types, macros, and casts between types with a name of their own.
//
// Each function returns NULL, or a malloc'ed message. All may be called again with the same name: the last one counts.
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

// A view `schema`.`name`; the schema is one that every instance has: main, pg_catalog or information_schema.
char *lbx_system_view(duckdb_connection connection, const char *schema, const char *name, const char *query);
// A type in schema main. Its values look like `type`, whose alias need not be its name.
char *lbx_system_type(duckdb_connection connection, const char *name, duckdb_logical_type type);
// One CREATE MACRO statement; the macro goes to schema main.
char *lbx_system_macro(duckdb_connection connection, const char *statement);
// A cast done as between the types without their aliases. `implicit_cost` below 0: only when it is written.
char *lbx_system_cast(duckdb_connection connection, duckdb_logical_type source, duckdb_logical_type target,
                      int64_t implicit_cost);
// Lets a list type with an alias pass for any list, as functions over lists want it.
char *lbx_system_list_cast(duckdb_connection connection, duckdb_logical_type source);

// A caller is the connection whose statement runs a function or a cast; it is valid during that call.
// For duckdb_scalar_function_set_init: the function's state is its caller.
void lbx_function_keep_caller(duckdb_init_info info);
uint64_t lbx_caller_token(void *caller);
// While this thread makes the rows of a virtual relation: the session that scans it, 0 for none. Otherwise -1.
int32_t lbx_scanning_session(void);
// NULL behind the last schema of its search path.
const char *lbx_caller_schema(void *caller, idx_t index);
// Casts flat `input`. It returns NULL or a message from malloc; with `is_try` it goes on behind a value that fails. `caller` may be NULL.
typedef char *(*lbx_cast)(void *data, void *caller, bool is_try, idx_t count, duckdb_vector input, duckdb_vector output);
char *lbx_system_own_cast(duckdb_connection connection, duckdb_logical_type source, duckdb_logical_type target, int64_t implicit_cost, void *data,
                          void (*release)(void *data), lbx_cast cast);

// Takes the machine's paths out of what duckdb_settings() and its kind tell.
char *lbx_system_hide_paths(duckdb_connection connection);

// Has one of DuckDB's own functions noted among the names below, without a schema. Once an instance, before others use it.
char *lbx_system_watch(duckdb_connection connection, const char *function);
// Notes what the statements that are bound ask for by name, until the names are taken. Such pairs may stand inside each other.
void lbx_connection_note_names(duckdb_connection connection);
void lbx_connection_take_names(duckdb_connection connection, void *receiver, void (*receive)(void *receiver, const char *schema, const char *name));
// The columns of datasets that were read since then; an empty one stands for the scan. Before the names are taken.
typedef void (*lbx_receive_scan)(void *receiver, const char *schema, const char *name, const char *column,
                                 bool is_behind_view);
void lbx_connection_list_scans(duckdb_connection connection, void *receiver, lbx_receive_scan receive);
// What the connection plans from now on sees only the rows of a dataset that meet a condition in PostgreSQL's dialect.
void lbx_connection_add_policy(duckdb_connection connection, const char *schema, const char *name,
                               const char *condition);
void lbx_connection_clear_policies(duckdb_connection connection);

#ifdef __cplusplus
}
#endif
