// The planner's options, and stored subqueries. This side finds a statement's subqueries, replaces those that are
// stored, and plans one alone. The caller decides which are worth it, and holds their rows.
#pragma once
#include "lbx_facts.h"

#ifdef __cplusplus
extern "C" {
#endif

// See PlannerOptions.swift.
typedef struct lbx_planner_options {
	uint64_t derived_rows_min, merged_groups_max, lookup_rows_min, stored_rows_min;
	const char *const *disabled_rules;
	size_t disabled_rule_count;
	bool verifies, traces;
} lbx_planner_options;

// For what is planned from now on.
void lbx_connection_set_planner_options(duckdb_connection connection, const lbx_planner_options *options);

typedef struct lbx_rewrite {
	const char *name, *summary;
	uint32_t kind; // a rule, a fast path, or a step without a switch
} lbx_rewrite;
// In the order in which they run. The name is NULL past the last.
lbx_rewrite lbx_rewrite_at(size_t index);

typedef struct lbx_traced_step {
	const char *name, *plan;
} lbx_traced_step;
// With the option `traces`: the plan after each step that has changed it. The name is NULL past the last.
lbx_traced_step lbx_facts_step(const lbx_facts *facts, size_t index);
// Whether the plan differs from the one without acceleration.
bool lbx_facts_is_rewritten(const lbx_facts *facts);

// Equal digests mean equal rows, values or conditions. Those of columns and conditions hold for one subquery's key.
typedef struct lbx_digest {
	uint64_t low, high;
} lbx_digest;

// One that can also be applied above the subquery's rows.
typedef struct lbx_subquery_condition {
	lbx_digest digest;
	// It may be applied once, when the rows are stored: it is no row policy, and reads no clock or parameter.
	bool may_stay;
	// It compares a column with constants; and that column is a date or a time.
	bool is_comparison, is_of_time;
	const lbx_digest *columns;
	size_t column_count;
} lbx_subquery_condition;

typedef struct lbx_subquery {
	lbx_digest key;
	// The nearest subquery around it, or -1.
	int32_t parent;
	// Its estimated part of the statement's work.
	double share;
	// The plan reads stored rows in its place.
	bool is_served;
	// What the statement reads of it.
	const lbx_digest *columns;
	size_t column_count, condition_count, input_count;
	// It must not be built from this statement, which only asks for the columns that its row policies read.
	bool only_adds_columns;
} lbx_subquery;

size_t lbx_facts_subquery_count(const lbx_facts *facts);
lbx_subquery lbx_facts_subquery(const lbx_facts *facts, size_t index);
lbx_subquery_condition lbx_facts_subquery_condition(const lbx_facts *facts, size_t index, size_t condition);
// A dataset or table that it reads.
typedef struct lbx_subquery_input {
	const char *id, *name;
} lbx_subquery_input;
lbx_subquery_input lbx_facts_subquery_input(const lbx_facts *facts, size_t index, size_t input);

// The context of one of the facts' live relations, after `retain` was called on it. NULL for any other relation.
void *lbx_facts_retain_live(const lbx_facts *facts, size_t relation, void (*retain)(void *context));

// A number that is equal for all scan tokens that see the same rows of a live relation. 0 if that is not known.
typedef uint64_t (*lbx_table_version)(void *context, uint64_t token);

// The stored subqueries of one instance. Any thread.
typedef struct lbx_stored_set lbx_stored_set;
lbx_stored_set *lbx_stored_set_make(lbx_table_version version);
void lbx_stored_set_release(lbx_stored_set *set);
// For what is planned from now on. With NULL no subqueries are looked for.
void lbx_connection_set_stored_set(duckdb_connection connection, const lbx_stored_set *set);

// Times are the caller's, of one monotonic clock. From now on plans may read stored rows whose inputs have changed, if
// they were current at `oldest` or later. With 0 they may not.
void lbx_connection_accept_stale(duckdb_connection connection, uint64_t oldest);
// Whether a bind would now read the same stored rows as the one with these facts, over the same catalog. A plan must
// not run otherwise.
bool lbx_facts_stored_choices_hold(duckdb_connection connection, const lbx_facts *facts);
// When the oldest stored rows that the plan reads were last known to be current. 0 if all of them are current.
uint64_t lbx_facts_stale_since(const lbx_facts *facts);
// Whether a row policy of the connection is on anything that the bind has looked up. Such a plan reads nothing stale.
bool lbx_facts_is_restricted(const lbx_facts *facts);
// As lbx_dependencies_hold, but a dataset may have other rows by now.
bool lbx_dependencies_keep_definitions(const lbx_dependencies *dependencies);

typedef struct lbx_extraction {
	lbx_digest key;
	// Those that are applied. The statement's others are left out.
	const lbx_digest *conditions;
	size_t condition_count;
	// As many of them as the statement has.
	const lbx_digest *columns;
	size_t column_count;
	// The first column is a time by which the rows are sorted.
	bool is_sorted;
} lbx_extraction;

// From now on a query is planned as this subquery of it alone, if it has that.
void lbx_connection_extract(duckdb_connection connection, const lbx_extraction *extraction);
bool lbx_facts_is_extracted(const lbx_facts *facts);
// Of such a plan: its text, for people to read.
const char *lbx_extracted_sql(const lbx_facts *extracted);
// The connection reads the plan's tables as its scan token sees them now. False if it cannot.
bool lbx_extracted_pin_tables(duckdb_connection connection, const lbx_facts *extracted);

// Whether a cast has read the clock since the last facts were taken.
bool lbx_connection_has_read_clock(duckdb_connection connection);
// Takes the rows of such a plan, under its names of columns, in the place of others with its key. `current_at` is a
// time before its bind. False if their types are not the plan's.
bool lbx_stored_set_put(lbx_stored_set *set, const lbx_facts *extracted, const lbx_snapshot *rows, uint64_t current_at);
void lbx_stored_set_remove(lbx_stored_set *set, lbx_digest key);

typedef enum lbx_stored_inputs {
	LBX_INPUTS_CURRENT,
	// A dataset among them was refreshed.
	LBX_INPUTS_HAVE_OTHER_EPOCHS,
	LBX_INPUTS_HAVE_OTHER_ROWS,
	// One was dropped or has another definition, or nothing is stored.
	LBX_INPUTS_REDEFINED
} lbx_stored_inputs;
// Compares its inputs with what is published and committed. If they are current, so they were at `now`.
lbx_stored_inputs lbx_stored_set_check(lbx_stored_set *set, lbx_digest key, uint64_t now);

#ifdef __cplusplus
}
#endif
