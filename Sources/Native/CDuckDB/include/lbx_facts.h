// What binding a query found out about it: the input of the router. Strings and arrays live as long as their handle.
#pragma once
#include "lbx_scan.h"
#include "lbx_state.h"

#ifdef __cplusplus
extern "C" {
#endif

typedef struct lbx_facts lbx_facts;
typedef struct lbx_aggregate lbx_aggregate;

typedef struct lbx_epoch {
	uint64_t id; // equal ids mean equal rows
	uint32_t row_groups;
} lbx_epoch;

// A table is accelerated from so many rows on. Each of its row groups is an epoch. The id is 0 while the group takes
// rows. Otherwise the bits of this mask tell its hidden rows, or are 0 if they cannot, and the others tell its cells.
#define LBX_ACCELERATED_TABLE_ROWS_MIN 200000
#define LBX_HIDDEN_ROWS_MASK 0xFFFFF

typedef struct lbx_dataset {
	const char *id;
	const char *time_column; // empty: none
	const char *source_snapshot;
	int64_t loaded_micros;
	const lbx_epoch *epochs; // in the order of the snapshot's row groups
	size_t epoch_count;
} lbx_dataset;

// Before the snapshot is published.
void lbx_snapshot_set_dataset(lbx_snapshot *snapshot, const lbx_dataset *dataset);

typedef enum lbx_relation_kind { LBX_DATASET, LBX_SHARDED_DATASET, LBX_LIVE, LBX_SYSTEM } lbx_relation_kind;

typedef struct lbx_relation_facts {
	const char *schema, *name, *source_snapshot;
	lbx_relation_kind kind;
	uint64_t version; // of a dataset's rows; of another relation's columns
	uint64_t rows;    // as the plan knows them
	int64_t loaded_micros;
	// The values of the time column that its scans may read, inclusive, in microseconds. Empty if low > high.
	int64_t time_low, time_high;
	// Rows that its plain scans read: the least when the query runs to its end, and the most.
	uint64_t scan_rows_min, scan_rows_max;
	// Some of its row groups are absent; a plain scan may need one; one that cannot stop early does.
	bool is_partial, may_read_absent, reads_absent;
} lbx_relation_facts;

typedef struct lbx_facts_view {
	lbx_state depends_on;
	lbx_state folded; // the part of it whose values the plan may hold as constants
	bool is_postgres;
	bool aggregates_tables; // it reads tables alone, and has an aggregate
	// The plan has templates of aggregates, which are not counted: see lbx_facts_instantiate.
	bool has_templates;
	bool is_reusable; // it was bound as a part of a statement, and can serve as that
	size_t relation_count, aggregate_count;
	const uint8_t *plan; // the bound plan without positions and aliases; empty if it cannot be compared
	size_t plan_size;
	const char *declined; // why an aggregate is not computed per epoch, or empty
	size_t rewrite_count;
} lbx_facts_view;

typedef struct lbx_rewrite_note {
	const char *name;
	const char *obstacle; // empty if it was applied
} lbx_rewrite_note;

// Once for each instance, after the dialect.
char *lbx_facts_install(duckdb_connection connection);
// The connection's binds leave facts from now on.
void lbx_connection_collect_facts(duckdb_connection connection);
// Those of the last bind, or NULL if there was none since the last call.
lbx_facts *lbx_connection_take_facts(duckdb_connection connection);
// Binds since the last call.
uint64_t lbx_connection_take_binds(duckdb_connection connection);
// Rows that the scans of the connection's last statement have read so far.
uint64_t lbx_connection_scanned_rows(duckdb_connection connection);

// Counts memory against the instance's limit, or gives it back if negative. False if there is no room.
bool lbx_connection_reserve(duckdb_connection connection, int64_t bytes);

lbx_facts_view lbx_facts_read(const lbx_facts *facts);
lbx_relation_facts lbx_facts_relation(const lbx_facts *facts, size_t index);
lbx_rewrite_note lbx_facts_rewrite(const lbx_facts *facts, size_t index);
// A new reference.
lbx_aggregate *lbx_facts_aggregate(const lbx_facts *facts, size_t index);
void lbx_facts_release(lbx_facts *facts);

// A statement with one per-epoch aggregate can be planned in two parts. The template is the statement with
// lbx_statement_filter() as the WHERE clause. The filter is a count(*) with that FROM and WHERE, and is never run.
typedef enum lbx_plan_part { LBX_PLAN_WHOLE, LBX_PLAN_TEMPLATE, LBX_PLAN_FILTER } lbx_plan_part;
// For what is bound from now on.
void lbx_connection_set_plan_part(duckdb_connection connection, lbx_plan_part part);
// The facts of one execution of a plan with templates: with the conditions of `filter` if it is a template part, and
// with the rows of tables at the connection's scan token unless `is_description`. Leaves *result NULL if the two parts
// do not fit together. Returns NULL or a malloc'ed error.
char *lbx_facts_instantiate(duckdb_connection connection, const lbx_facts *facts, const lbx_facts *filter,
                            bool is_description, lbx_facts **result);
// The connection's next statement runs with these instances, if they still live.
void lbx_facts_activate(duckdb_connection connection, const lbx_facts *facts);

// The names that a bind looked up, with what they stood for. They must not be checked after their instance is closed.
typedef struct lbx_dependencies lbx_dependencies;
lbx_dependencies *lbx_facts_dependencies(const lbx_facts *facts);
// Whether every name stands for the same in the published catalog.
bool lbx_dependencies_hold(const lbx_dependencies *dependencies);
void lbx_dependencies_release(lbx_dependencies *dependencies);

// Does now the bind that executing would do, so that the facts can be read before anything runs. With `kept` the plan
// survives changes of the catalog that leave these dependencies alone. False: executing binds, and reports the error.
bool lbx_prepared_bind(duckdb_prepared_statement statement, const lbx_dependencies *kept, bool may_replace);
// The plan holds parameter values or the time as constants: it is not run again.
void lbx_prepared_expire(duckdb_prepared_statement statement);

#ifdef __cplusplus
}
#endif
