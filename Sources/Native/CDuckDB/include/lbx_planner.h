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
} lbx_planner_options;

// For what is planned from now on.
void lbx_connection_set_planner_options(duckdb_connection connection, const lbx_planner_options *options);
// In the order in which the rules run. NULL past the last.
const char *lbx_rule_name(size_t index);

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
} lbx_subquery;

size_t lbx_facts_subquery_count(const lbx_facts *facts);
lbx_subquery lbx_facts_subquery(const lbx_facts *facts, size_t index);
lbx_subquery_condition lbx_facts_subquery_condition(const lbx_facts *facts, size_t index, size_t condition);
// A dataset that it reads.
typedef struct lbx_subquery_input {
	const char *id, *name;
} lbx_subquery_input;
lbx_subquery_input lbx_facts_subquery_input(const lbx_facts *facts, size_t index, size_t input);

// The stored subqueries of one instance. Any thread.
typedef struct lbx_stored_set lbx_stored_set;
lbx_stored_set *lbx_stored_set_make(void);
void lbx_stored_set_release(lbx_stored_set *set);
// For what is planned from now on. With NULL no subqueries are looked for.
void lbx_connection_set_stored_set(duckdb_connection connection, const lbx_stored_set *set);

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
// Whether a cast has read the clock since the last facts were taken.
bool lbx_connection_has_read_clock(duckdb_connection connection);
// Takes the rows of such a plan, under its names of columns, in the place of others with its key. False if their types
// are not the plan's.
bool lbx_stored_set_put(lbx_stored_set *set, const lbx_facts *extracted, const lbx_snapshot *rows);
void lbx_stored_set_remove(lbx_stored_set *set, lbx_digest key);
// False once a dataset that it was built from has retired those rows.
bool lbx_stored_set_is_current(const lbx_stored_set *set, lbx_digest key);

#ifdef __cplusplus
}
#endif
