// What caches hold of an instance's working memory. Any thread may call these, also while the connection is in use.
#pragma once
#include <duckdb.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef enum lbx_cached_kind { LBX_CACHED_JOIN_INDEX, LBX_CACHED_JOIN_EXTRACT } lbx_cached_kind;

typedef struct lbx_cached_object {
	lbx_cached_kind kind;
	const char *relation; // "schema.name", or empty for rows that another worker has sent
	uint64_t bytes, hits;
	int64_t build_nanos;
	bool has_source; // the snapshot that it was built from still exists
} lbx_cached_object;

// Calls `visit` for each object, and removes those for which it returns true.
void lbx_cached_objects_visit(duckdb_connection connection, void *context,
                              bool (*visit)(void *context, const lbx_cached_object *object));

// Whether the instance's catalog has "schema.name" now.
bool lbx_relation_is_published(duckdb_connection connection, const char *relation);

uint64_t lbx_memory_limit(duckdb_connection connection);
// Notes that so many reserved bytes, or fewer if negative, belong to a cache that gives them up on demand.
void lbx_memory_note_cached(duckdb_connection connection, int64_t bytes);

#ifdef __cplusplus
}
#endif
