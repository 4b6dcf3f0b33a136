// Patches of stored subqueries. This side compares the inputs, finds the dirty keys, and restricts the scans of a kept
// plan to their rows. The caller decides when, runs the plan, and holds the rows.
#pragma once
#include "lbx_planner.h"

#ifdef __cplusplus
extern "C" {
#endif

// A statement's wish for the rows at its own snapshot.
typedef struct lbx_patch_request lbx_patch_request;
// Called on the statement's thread, while it is bound or its plan is checked. `token` is its scan token.
typedef void (*lbx_patch_handler)(void *context, lbx_digest key, lbx_patch_request *request, uint64_t token);
// Before the set is used. `snapshot` gives one more than the last commit of any table that a token sees, or 0 if its
// rows are not those of a commit.
void lbx_stored_set_handle_patches(lbx_stored_set *set, lbx_table_version snapshot, lbx_patch_handler handler,
                                   void *context);
// A connection holds the rows that its plans have chosen until this is called, since a patch may replace them.
void lbx_connection_release_stored(duckdb_connection connection);
// Whether stored rows have all that the statement needs of this subquery, however old they are.
bool lbx_facts_subquery_fits(const lbx_facts *facts, size_t index);

// It holds the inputs from which the latest rows of one build were computed.
typedef struct lbx_patcher lbx_patcher;
// After `builder` has pinned the inputs of the plan with these facts. From now on `connection` plans the same statement
// for patches, and must outlive the patcher.
lbx_patcher *lbx_patcher_make(duckdb_connection builder, const lbx_facts *built, duckdb_connection connection);
// That plan is never bound again. Returns the name of its key, which is empty without one; NULL if it cannot serve.
const char *lbx_patcher_keep_plan(lbx_patcher *patcher, duckdb_prepared_statement plan);
void lbx_patcher_release(lbx_patcher *patcher);

// Before the build: the plan reads about `share` of its largest input, and ends when `builder` is interrupted. Returns
// the true share, or 0 if no such sample can be taken. lbx_patcher_end_sample must follow.
double lbx_patcher_begin_sample(lbx_patcher *patcher, duckdb_connection builder, double share);
void lbx_patcher_end_sample(lbx_patcher *patcher);

typedef enum lbx_patch_status {
	// The plan now gives the rows of the dirty keys.
	LBX_PATCH_READY,
	// No change reaches a stored row.
	LBX_PATCH_EMPTY,
	// Another patch is running, the statement was interrupted, or the stored rows are gone.
	LBX_PATCH_SKIPPED,
	LBX_PATCH_NO_KEY,
	LBX_PATCH_TOO_LARGE,
	LBX_PATCH_FAILED
} lbx_patch_status;

typedef struct lbx_patch_view {
	lbx_patch_status status;
	// No input is older than that of the stored rows. Otherwise the result serves only its request.
	bool is_forward;
	uint64_t keys;
	// With LBX_PATCH_NO_KEY: the input that has changed.
	const char *relation;
} lbx_patch_view;

// One thread uses it from its beginning to its end.
typedef struct lbx_patch lbx_patch;
// To the tables at `token`, and to the datasets of `request` or, with NULL, the published ones. It reads at most
// `share_max` of the inputs' rows, and waits at most `wait_nanos` for another patch.
lbx_patch *lbx_patch_begin(lbx_patcher *patcher, lbx_patch_request *request, uint64_t token, double share_max,
                           uint64_t wait_nanos);
lbx_patch_view lbx_patch_read(const lbx_patch *patch);
// A bit for each row of a stored row group that stays. NULL if it loses none.
const uint64_t *lbx_patch_remaining(const lbx_patch *patch, size_t group);
// Those rows among one vector's from `first` on, as a chunk that the caller destroys. NULL after an error.
duckdb_data_chunk lbx_patch_remaining_rows(const lbx_patch *patch, size_t group, size_t first);
// Takes the patched rows, of which the plan has given `computed`; NULL for an empty patch. `current_at` is 0 if it is
// not known. False if they are not the rows of the dirty keys.
bool lbx_patch_commit(lbx_patch *patch, const lbx_snapshot *rows, uint64_t computed, uint64_t current_at);
void lbx_patch_end(lbx_patch *patch);

#ifdef __cplusplus
}
#endif
