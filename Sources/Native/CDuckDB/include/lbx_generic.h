// Generic plans: one finished plan for all values of a statement's parameters, of the clock, and of the session's
// values in row policies. A policy's condition names the Nth of those, from 0, as lbx_policy_value(N).
#pragma once
#include "lbx_facts.h"

#ifdef __cplusplus
extern "C" {
#endif

// The texts lie one after the other, and each ends with a zero byte.
typedef struct {
	const char *texts;
	size_t count;
} lbx_policy_values;

// Replaces the statement's plan by one with slots for parameters of the types that are set. Returns null, or why the
// statement does not suit. `reference` are the facts of a run with a plan for the same values. Only a small plan can
// do without them.
const char *lbx_generic_make(duckdb_prepared_statement statement, lbx_policy_values policy_values,
                             const lbx_facts *reference, bool is_small);
// Whether the parameters that are set have the plan's types, and the values that it holds as constants.
bool lbx_generic_fits(duckdb_prepared_statement statement);
// Of a plan that is not small: fills its slots for lbx_prepared_execute, and returns that run's facts. `facts` are the
// plan's own, and `kept` is as for lbx_prepared_bind. Null if the plan no longer holds, or does not suit the values.
lbx_facts *lbx_generic_instantiate(duckdb_prepared_statement statement, const lbx_facts *facts,
                                   const lbx_dependencies *kept, lbx_policy_values policy_values, bool *is_outdated);
// Of a small plan: as lbx_prepared_execute, on the calling thread alone. It fails with "lbx:replan" unless
// `dependencies` hold, and fails when it has read more rows than a small statement does.
duckdb_state lbx_generic_execute(duckdb_prepared_statement statement, const lbx_dependencies *dependencies,
                                 lbx_policy_values policy_values, lbx_idle idle, duckdb_result *result);
// A run that has given its first rows can no longer yield to another plan, so it may read any number of rows.
void lbx_generic_lift_row_limit(duckdb_connection connection);
// Ends a run, once no query is active.
void lbx_generic_end(duckdb_connection connection);

// Whether statement_timestamp() was computed since the last call.
bool lbx_connection_take_statement_start_read(duckdb_connection connection);
// The plan that was just prepared reads the clock. It is run as it is, until lbx_prepared_expire.
void lbx_prepared_keep_moment(duckdb_prepared_statement statement);

// How often DuckDB's optimizer has run since the last call.
uint64_t lbx_connection_take_optimizer_runs(duckdb_connection connection);

#ifdef __cplusplus
}
#endif
