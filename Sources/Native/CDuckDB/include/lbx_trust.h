// Which expressions of a restricted statement its user cannot have written.
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct lbx_trust {
	// An application writes the statements (TRUSTED_SQL).
	bool has_trusted_sql;
	// The keys, or the measures, of the statement's aggregate are those of a published page.
	bool has_published_keys, has_published_measures;
	// The quoted names of the views that administrators have defined, one on each line.
	const char *views;
} lbx_trust;

// For what is planned from now on. Clearing the connection's policies ends it.
void lbx_connection_set_trust(duckdb_connection connection, lbx_trust trust);

#ifdef __cplusplus
}
#endif
