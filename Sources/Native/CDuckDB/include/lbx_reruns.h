// What it takes to run a statement again in the background: its CPU time, the rows that it saw of tables, and what SQL
// determines of its answer.
#pragma once
#include "lbx_facts.h"

#ifdef __cplusplus
extern "C" {
#endif

int64_t lbx_thread_cpu_nanos(void);
// The CPU time of the connection's tasks on all threads since the last call. The first call starts the count.
int64_t lbx_connection_take_task_nanos(duckdb_connection connection);
// Whether half of the instance's working memory is in use. Any thread.
bool lbx_connection_is_memory_short(duckdb_connection connection);

// While this is set, its tasks go to workers with the calling thread's low priority. No query may be active.
void lbx_connection_give_way(duckdb_connection connection, bool gives_way);

// The rows that the connection's scan token sees of a query's tables. They outlive the transaction, and hold no lock.
typedef struct lbx_table_rows lbx_table_rows;
// NULL if one cannot be read.
lbx_table_rows *lbx_table_rows_pin(duckdb_connection connection, const lbx_facts *facts);
void lbx_table_rows_release(lbx_table_rows *rows);

// From now on the connection reads tables from `rows`, and scans serially. The same thread must
// call lbx_rerun_end.
void lbx_rerun_begin(duckdb_connection connection, const lbx_table_rows *rows);
// The same, but it reads the catalog that `original` holds, at that one's scan token. `dependencies` are of any plan.
void lbx_rerun_begin_beside(duckdb_connection connection, duckdb_connection original,
                            const lbx_dependencies *dependencies);
void lbx_rerun_end(duckdb_connection connection);
// That thread calls `pause` before each task of the rerun, and may block in it. NULL ends this.
void lbx_rerun_set_pause(duckdb_connection connection, void (*pause)(void *), void *argument);
// The CPU time of that thread and the rerun's tasks, since lbx_rerun_begin. Any thread.
int64_t lbx_rerun_cpu_nanos(duckdb_connection connection);
// The same for all reruns of the process, also those that have ended.
int64_t lbx_all_reruns_cpu_nanos(void);

// What takes much longer to build than a statement's plain plan can be left to a warm-up: a rerun with acceleration.
// While this is set, plans do without such join indexes. Their dependencies hold until one of those is built.
void lbx_connection_defer_join_indexes(duckdb_connection connection, bool defers);
bool lbx_dependencies_await_join_index(const lbx_dependencies *dependencies);
// While this is set, the scan kernels do without such ids and indexes. Returns whether they have since the last call.
bool lbx_connection_defer_kernel_builds(duckdb_connection connection, bool defers);

typedef struct lbx_column_certainty {
	// SQL allows other values here.
	bool is_open;
	// Floats that depend on the order of additions. Besides a relative error they may be off by `slack`.
	bool is_rounded;
	double slack;
} lbx_column_certainty;

typedef struct lbx_certainty {
	// Without a column, not even the number of rows is determined.
	const lbx_column_certainty *columns;
	size_t column_count;
	// The result's columns that are the first keys of its order. Only the last can be rounded.
	const uint32_t *order;
	size_t order_count;
	// A LIMIT may cut through rows that tie. 0: none does; -1: one may, whatever the number of rows.
	int64_t limit;
	bool has_offset;
} lbx_certainty;

// Of the last plan that was made since lbx_rerun_begin. Valid until the next.
lbx_certainty lbx_rerun_certainty(duckdb_connection connection);

#ifdef __cplusplus
}
#endif
