// How a session's statements are read: DuckDB's grammar, and for each operator and function either DuckDB's meaning or
// PostgreSQL's. Functions with PostgreSQL's meaning lie in the schema pg_catalog of DuckDB's system catalog.
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef enum lbx_dialect {
	LBX_DIALECT_NONE = 0, // the engine's own texts: nothing is changed
	LBX_DIALECT_AUTO = 1, // DuckDB's meaning where a dataset of that dialect is read, else PostgreSQL's
	LBX_DIALECT_POSTGRES = 2,
	LBX_DIALECT_DUCKDB = 3,
	LBX_DIALECT_TRANSLATED =
		4 // texts made of a tree that has PostgreSQL's calls already: casts and plans are PostgreSQL's, too
} lbx_dialect;

// What the numbers of a date such as 1/2/2024 are.
typedef enum lbx_day_order { LBX_MONTH_FIRST = 0, LBX_DAY_FIRST = 1, LBX_YEAR_FIRST = 2 } lbx_day_order;

// Puts the functions into the instance; once an instance. Returns NULL, or a malloc'ed message.
char *lbx_dialect_install(duckdb_connection connection);
// One CREATE MACRO statement, whose queries are read in PostgreSQL's dialect; the macro goes to schema main of the system catalog. Returns
// NULL, or a malloc'ed message.
char *lbx_dialect_macro(duckdb_connection connection, const char *statement);
// Macros and types that a client's transaction has made or dropped (dialect/drafts.hpp).
typedef struct lbx_drafts lbx_drafts;
lbx_drafts *lbx_drafts_make(void);
void lbx_drafts_destroy(lbx_drafts *drafts);
// Makes them everybody's. Returns NULL, or a malloc'ed message.
char *lbx_drafts_publish(duckdb_connection connection, lbx_drafts *drafts);
// From now on the connection sees these, and its macros and types go there. `drafts` may be NULL.
void lbx_connection_set_drafts(duckdb_connection connection, lbx_drafts *drafts);
// For what the connection prepares from now on. While none of its statements runs.
void lbx_connection_set_dialect(duckdb_connection connection, lbx_dialect dialect, lbx_day_order order);
// The thresholds of pg_trgm's operators, for what it prepares from now on.
void lbx_connection_set_likeness(duckdb_connection connection, double whole, double word, double strict_word);
// What now() is in the transactions that the connection begins from now on, in microseconds since 1970; 0 is their own beginning.
void lbx_connection_set_moment(duckdb_connection connection, int64_t micros);
// A value of numeric without a precision; NULL for a text that is none.
duckdb_value lbx_numeric_value(const char *text, idx_t length);
// What volatile functions have given a query that may run again (replay.hpp).
typedef struct lbx_replay lbx_replay;
lbx_replay *lbx_replay_make(void);
// Before the next run. False where that may not ask what the last one did.
bool lbx_replay_rewind(lbx_replay *replay);
void lbx_replay_end(lbx_replay *replay);
void lbx_replay_destroy(lbx_replay *replay);
// Whose statement runs, for functions that ask: lbx_session(). `replay` may be NULL. While none of the connection's statements runs.
void lbx_connection_set_session(duckdb_connection connection, int32_t number, lbx_replay *replay);
// Whether a plan that was made since the last call has functions whose statements the session runs.
bool lbx_connection_take_calls(duckdb_connection connection);
// Volatile functions named lbx_… whose first argument is an INTEGER take a session's number. From now on they get the caller's, whatever a text says,
// and are replayed. Once an instance, when all are registered. Returns NULL, or a malloc'ed message.
char *lbx_session_functions_seal(duckdb_connection connection);
// Slower readings of a query in PostgreSQL's dialect, for one that has failed.
typedef struct lbx_replan_options {
	// Decimals are computed as numerics without a precision.
	bool widens;
	// Subqueries compute only the rows that SQL would read, in either dialect. A query that this does not change is
	// refused.
	bool guards;
} lbx_replan_options;
// duckdb_prepare in the connection's dialect, with the same errors.
duckdb_state lbx_prepare(duckdb_connection connection, const char *sql, lbx_replan_options replan,
                         duckdb_prepared_statement *statement);
typedef enum {
	// As the connection's dialect has it.
	LBX_TREE_IN_DIALECT,
	// The same where numbers keep their own scales inside aggregates, too.
	LBX_TREE_EXACT,
	LBX_TREE_AS_WRITTEN,
	// The same without members that are null or empty.
	LBX_TREE_SPARSE,
} lbx_tree_form;
// The tree of one query, in the form of json_serialize_sql: malloc'ed; NULL for what is none, or cannot be read.
char *lbx_query_tree(duckdb_connection connection, const char *sql, lbx_tree_form form);
// Whether a query makes a text of a number that has the scale of others beside it. False if it cannot be bound.
bool lbx_shows_padded_number(duckdb_connection connection, const char *sql);

#ifdef __cplusplus
}
#endif
