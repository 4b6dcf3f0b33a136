// Statements over relations whose rows are on other workers. The instance that plans cuts stages out of its plan, has each run at every shard, and
// goes on with what they answer. Requests and answers are bytes that only this shim reads, at the same version of DuckDB.
#pragma once
#include "lbx_scan.h"

#ifdef __cplusplus
extern "C" {
#endif

// Makes a snapshot of facts stand for `count` shards, cut by column `key`. `version` is handed to who dispatches. Before the snapshot is published.
void lbx_snapshot_set_shards(lbx_snapshot *snapshot, uint32_t count, uint32_t key, const char *version);
// Of an integer-like column, in its own unit.
typedef struct lbx_value_bounds {
	int64_t min, max;
	bool has_nulls;
} lbx_value_bounds;
// After lbx_snapshot_set_shards: the relation is spread by the periods of column `key`, which have these numbers and
// bounds. `columns` has the bounds of each column over all rows.
void lbx_snapshot_set_periods(lbx_snapshot *snapshot, const int64_t *numbers, const lbx_value_bounds *periods,
                              size_t count, const lbx_value_bounds *columns);
// An estimate; 0 where there is none.
uint64_t lbx_snapshot_distinct(const lbx_snapshot *snapshot, uint32_t column);

// The answers of all shards to one stage. Any thread.
typedef struct lbx_gather lbx_gather;

typedef struct lbx_stage_request {
	const uint8_t *bytes;
	size_t size;
	uint32_t shards;
	const char *const *versions; // of the relations that it reads
	size_t version_count;
	// The only values of the shard key that it reads: an integer's magnitude, or a text's md5_number_lower.
	// Of a spread relation: the numbers of the periods that it reads.
	const uint64_t *keys;
	size_t key_count; // 0: any value, or no period
} lbx_stage_request;

typedef struct lbx_dispatcher {
	void *context;
	// Must not wait. Takes over `gather`, and finishes it.
	void (*dispatch)(void *context, const lbx_stage_request *request, lbx_gather *gather);
	// For EXPLAIN: who would be asked for these periods of a spread relation, as a malloc'ed text.
	char *(*workers)(void *context, const char *version, const uint64_t *periods, size_t count);
	// The version of a dataset that every holder of a sharded relation has as this worker loaded it then, as a
	// malloc'ed text. It is empty while they do not agree, and NULL if a holder is not to have the dataset.
	char *(*replica)(void *context, const char *version, const char *name, int64_t loaded_micros);
	void (*release)(void *context);
	uint64_t exchange_bytes_max; // of a stage's request, and of its answers together
} lbx_dispatcher;

// Once an instance.
void lbx_stages_install(duckdb_connection connection, const lbx_dispatcher *dispatcher);

// False when the statement wants no more. The answers of a spread relation are numbered as they are asked for.
bool lbx_gather_add(lbx_gather *gather, uint32_t shard, const uint8_t *bytes, size_t size);
// Forgets what a shard has answered, before another copy is asked.
void lbx_gather_reset(lbx_gather *gather, uint32_t shard);
// Has the waiting statement look whether it was interrupted. False when it wants no more.
bool lbx_gather_poll(lbx_gather *gather);
// Every shard has answered to its end, or `error` ends the statement. The first call counts.
// With `may_replan`, another plan may avoid the error.
void lbx_gather_finish(lbx_gather *gather, const char *error, bool may_replan);
void lbx_gather_release(lbx_gather *gather);

// A stage at one shard, on a connection that runs nothing but stages. One thread at a time.
typedef struct lbx_stage lbx_stage;

lbx_stage *lbx_stage_make(duckdb_connection connection, lbx_catalog *catalog);
// The rows that a relation's name stands for, and their name in the catalog. For the build of a stored subquery no
// `snapshot` is given, and it reads what the catalog has.
void lbx_stage_bind(lbx_stage *stage, const char *name, const char *listed_name, const lbx_snapshot *snapshot);
// Both return NULL, or a malloc'ed error. The bytes of `next` are valid until the next call; there are none at the end.
char *lbx_stage_start(lbx_stage *stage, const uint8_t *request, size_t size);
// After the start, which leaves the facts of a partial aggregate on the connection.
char *lbx_stage_execute(lbx_stage *stage);
// After the start. NULL unless the stage has a part to plan; then a text that is equal only for the same request over
// the same rows. What follows a space in it stands for the part's values. Preparing LBX_PART_SQL gives its plan, which
// takes the place of lbx_stage_execute.
const char *lbx_stage_part(const lbx_stage *stage, uint64_t *shape);
char *lbx_stage_execute_part(lbx_stage *stage, duckdb_prepared_statement plan);
#define LBX_PART_COLUMN "lbx_part"
#define LBX_PART_SQL "SELECT true AS lbx_part"
// The CPU time of the pieces so far.
int64_t lbx_stage_nanos(const lbx_stage *stage);
char *lbx_stage_next(lbx_stage *stage, const uint8_t **bytes, size_t *size);
// Whether the last piece has been given.
bool lbx_stage_is_finished(const lbx_stage *stage);
void lbx_stage_release(lbx_stage *stage);

#ifdef __cplusplus
}
#endif
