// Aggregates that are computed per epoch and merged. This side matches plans and runs steps. The caller decides which
// aggregates are worth it, who provides each epoch, and what is cached.
#pragma once
#include "lbx_facts.h"

#ifdef __cplusplus
extern "C" {
#endif

// Groups with typed sums, counts, extremes and bitmaps. Immutable.
typedef struct lbx_partial lbx_partial;

typedef struct lbx_estimate {
	const char *dataset;
	uint64_t rows, epochs;
	uint64_t slice_rows, slice_groups; // of a typical slice
	bool has_joins;
	// If the scan kernels can compute it: the groups that they would return for all rows. Otherwise 0.
	uint64_t kernel_groups;
} lbx_estimate;

// Returns NULL to admit an aggregate, or a malloc'ed reason.
typedef char *(*lbx_admit)(void *context, const lbx_estimate *estimate);
// NULL turns matching off. The context must live until the next call. `declares`: plans define rollups and never run.
void lbx_connection_set_admission(duckdb_connection connection, lbx_admit admit, void *context, bool declares);

// The scan kernels: `run` takes an lbx_kernel_request and returns an lbx_kernel_status. Plans keep them, and `release`
// is called after the last.
typedef struct lbx_kernels {
	void *context;
	uint32_t (*run)(void *context, const char *dataset, const void *request);
	void (*release)(void *context);
} lbx_kernels;
// For what is planned from now on. NULL: none.
void lbx_connection_set_kernels(duckdb_connection connection, const lbx_kernels *kernels);
// Once for each instance.
char *lbx_acceleration_install(duckdb_connection connection);

// Rollups store these numbers. The last two cannot be merged: the kernels compute them over all rows at once.
typedef enum lbx_role {
	LBX_KEY,
	LBX_FILTER,
	LBX_COUNT,
	LBX_SUM,
	LBX_MIN,
	LBX_MAX,
	LBX_BITMAP,
	LBX_COLUMN,
	LBX_DISTINCT,
	LBX_STATISTIC
} lbx_role;

// An expression over the dataset's columns, and what the aggregate does with it.
typedef struct lbx_term {
	lbx_role role;
	const char *signature; // equal signatures mean equal values, in slices with an equal `lookup_version`
	// A key or filter can also be computed from these terms of role LBX_COLUMN and time buckets that divide `grain`.
	const uint32_t *columns;
	size_t column_count;
	int64_t grain;  // in the time column's unit; 0: it does not use buckets
	bool is_opaque; // its columns have too many values to group by them instead
} lbx_term;

// A few row groups of one epoch: the unit of work and of caching.
typedef struct lbx_slice {
	uint64_t epoch;
	uint64_t first_row, rows;
	int64_t time_min, time_max; // min > max: all are NULL
	bool has_null_times;
	bool is_pruned;        // zone maps show that no row passes the other filters
	bool is_in_statistics; // zone maps answer it, if the time range covers it
	bool is_absent;        // its values are not in memory
	bool is_transient;     // `epoch` does not identify its rows, so nothing of it is cached
	// Of the rows of dimensions that its keys may find.
	uint64_t lookup_version;
} lbx_slice;

// Inclusive bounds of the time column. The least and greatest integer mean no bound, but exclude NULL.
typedef struct lbx_time_range {
	bool is_set;
	int64_t low, high;
} lbx_time_range;

typedef struct lbx_aggregate_view {
	const char *dataset, *relation;
	const char *settings; // what the terms' meaning depends on
	size_t term_count;
	int32_t time_term; // -1: none
	int64_t day;       // in the time column's unit; 0: it is a plain number
	lbx_time_range range;
	const lbx_slice *slices;
	size_t slice_count;
	bool has_joins;
	bool has_kernel; // the scan kernels can compute it; bitmaps only by counting over all rows at once
	uint64_t slice_groups;
	void *table; // the context of the live relation that it reads, or NULL
	// The plan merges nothing above it, so the kernels must compute all its rows together.
	bool is_final;
} lbx_aggregate_view;

typedef struct lbx_step {
	const lbx_partial *cached;  // if set, the rest is ignored
	const lbx_snapshot *rollup; // its columns are named by signatures; NULL: the dataset
	uint64_t first_row, rows;
	lbx_time_range range;
	bool is_merged; // part of one more result, also if it is cached
	bool is_kernel; // a scan of the dataset, by the kernels
} lbx_step;

lbx_aggregate_view lbx_aggregate_read(const lbx_aggregate *aggregate);
lbx_term lbx_aggregate_term(const lbx_aggregate *aggregate, size_t index);
// Both malloc'ed. A label hides constants. A stored term is NULL if it cannot be bound on another connection.
char *lbx_aggregate_label(const lbx_aggregate *aggregate, size_t term);
char *lbx_aggregate_store(const lbx_aggregate *aggregate, size_t term);

// For the plan's next run, which otherwise scans every slice. Results of steps over the dataset are retained up to
// `retained_bytes_max`. Unless `wants_steps`, the kernels compute their steps together, and leave no result.
void lbx_aggregate_assign(lbx_aggregate *aggregate, const lbx_step *steps, size_t count, uint64_t retained_bytes_max,
                          bool wants_steps);
// Ends the assignment. Sets one entry for each step: its complete result, or NULL. One more entry follows for
// the merged steps together.
void lbx_aggregate_collect(lbx_aggregate *aggregate, lbx_partial **results, size_t count);

typedef struct lbx_definition {
	const char *settings;
	const char *const *terms; // as stored; keys first
	size_t term_count;
	int64_t bucket; // above 0: the first term is the time column, grouped by buckets of this width
} lbx_definition;

// These change the connection's settings, and return NULL or a malloc'ed error.
char *lbx_aggregate_define(duckdb_connection connection, const lbx_snapshot *dataset, const lbx_definition *definition,
                           lbx_aggregate **result);
// Leaves *result NULL if there are more than `groups_max` groups.
char *lbx_aggregate_compute(duckdb_connection connection, const lbx_aggregate *aggregate, const lbx_step *step,
                            uint64_t groups_max, lbx_partial **result);
void lbx_aggregate_release(lbx_aggregate *aggregate);

uint64_t lbx_partial_bytes(const lbx_partial *partial);
// Keys, then measures. Borrowed, flat, and of any number of rows.
duckdb_data_chunk lbx_partial_rows(const lbx_partial *partial);
void lbx_partial_release(lbx_partial *partial);

#ifdef __cplusplus
}
#endif
