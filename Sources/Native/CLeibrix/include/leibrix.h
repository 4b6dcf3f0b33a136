// Leibrix as a C library: link with -lleibrix.
//
// Errors: a function that returns int gives LEIBRIX_OK, or LEIBRIX_ERROR and sets the calling thread's last error. Its
// output handle is then NULL. A NULL where a handle is needed is an error; accessors return 0, false or NULL for it.
// Ownership: every handle and every non-const string that you receive is yours to free, in any order. Freeing NULL
// does nothing.
// Threads: a writer or a stream is used by one thread at a time, and other handles by any number. No handle may be
// freed while another thread uses it.
// Text is UTF-8, and indexes start at 0.
#ifndef LEIBRIX_H
#define LEIBRIX_H

#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// The Arrow C Data and C Stream Interfaces, whose layouts and guards are fixed by their specifications.
#ifndef ARROW_C_DATA_INTERFACE
#define ARROW_C_DATA_INTERFACE

#define ARROW_FLAG_DICTIONARY_ORDERED 1
#define ARROW_FLAG_NULLABLE 2
#define ARROW_FLAG_MAP_KEYS_SORTED 4

struct ArrowSchema {
	const char *format;
	const char *name;
	const char *metadata;
	int64_t flags;
	int64_t n_children;
	struct ArrowSchema **children;
	struct ArrowSchema *dictionary;
	void (*release)(struct ArrowSchema *);
	void *private_data;
};

struct ArrowArray {
	int64_t length;
	int64_t null_count;
	int64_t offset;
	int64_t n_buffers;
	int64_t n_children;
	const void **buffers;
	struct ArrowArray **children;
	struct ArrowArray *dictionary;
	void (*release)(struct ArrowArray *);
	void *private_data;
};

#endif

#ifndef ARROW_C_STREAM_INTERFACE
#define ARROW_C_STREAM_INTERFACE

struct ArrowArrayStream {
	int (*get_schema)(struct ArrowArrayStream *, struct ArrowSchema *);
	int (*get_next)(struct ArrowArrayStream *, struct ArrowArray *);
	const char *(*get_last_error)(struct ArrowArrayStream *);
	void (*release)(struct ArrowArrayStream *);
	void *private_data;
};

#endif

#define LEIBRIX_OK 0
#define LEIBRIX_ERROR 1

typedef struct leibrix_connection leibrix_connection;
typedef struct leibrix_result leibrix_result;
typedef struct leibrix_stream leibrix_stream;
typedef struct leibrix_subscription leibrix_subscription;
typedef struct leibrix_writer leibrix_writer;
typedef struct leibrix_batch leibrix_batch;
typedef struct leibrix_schema leibrix_schema;

const char *leibrix_version(void);
void leibrix_string_free(char *text);

/// The last error of this thread, or NULL. The strings are valid until the thread's next error or leibrix_clear_error.
const char *leibrix_last_error(void);
/// A stable code such as "LBX-1001".
const char *leibrix_last_error_code(void);
const char *leibrix_last_error_sqlstate(void);
/// Empty if the error has no hint.
const char *leibrix_last_error_hint(void);
void leibrix_clear_error(void);

/// Opens the database in a directory, which is created if need be. With NULL, nothing outlives leibrix_close.
int leibrix_open(const char *directory, leibrix_connection **out);
/// leibrix_open in steps: create, set options, start.
int leibrix_create(const char *directory, leibrix_connection **out);
/// "memory" ("512MB"), "threads", "checkpoint_interval" ("10s"), "log_level", or "variable.NAME" for ${NAME}.
int leibrix_set_option(leibrix_connection *connection, const char *name, const char *value);
/// Recovers the database, and starts its streams and connectors.
int leibrix_start(leibrix_connection *connection);
/// Cancels statements and streams, rolls back an open transaction, and shuts down. Results and batches stay readable.
int leibrix_close(leibrix_connection *connection);
/// True before leibrix_start, after leibrix_close, and for NULL.
bool leibrix_is_closed(const leibrix_connection *connection);
/// Closes first.
void leibrix_connection_free(leibrix_connection *connection);

/// Runs statements in the connection's one session, which has its settings and transaction; calls take turns.
/// `parameters` is NULL, or one row with the values of $1, $2 and so on. `tag`, unless NULL, gets the last
/// statement's command tag, such as "INSERT 0 3".
int leibrix_execute(leibrix_connection *connection, const char *sql, const leibrix_batch *parameters, char **tag);
/// The same for one statement, with all of its rows in memory.
int leibrix_query(leibrix_connection *connection, const char *sql, const leibrix_batch *parameters,
                  leibrix_result **out);
/// The warnings of the connection's last leibrix_execute or leibrix_query, such as that of a stale dataset, as a JSON
/// array of messages.
int leibrix_warnings(leibrix_connection *connection, char **out);
/// Cancels the leibrix_execute or leibrix_query that another thread is running.
int leibrix_interrupt(leibrix_connection *connection);
/// Checkpoints all streams now.
int leibrix_checkpoint(leibrix_connection *connection);
/// The names of the sources, as a JSON array.
int leibrix_list_sources(leibrix_connection *connection, char **out);
/// The columns of a source, stream or materialized view. Names are folded to lower case unless in double quotes.
int leibrix_get_schema(leibrix_connection *connection, const char *name, leibrix_schema **out);

int64_t leibrix_result_num_rows(const leibrix_result *result);
int64_t leibrix_result_num_batches(const leibrix_result *result);
int leibrix_result_get_batch(const leibrix_result *result, int64_t index, leibrix_batch **out);
int leibrix_result_schema(const leibrix_result *result, leibrix_schema **out);
void leibrix_result_free(leibrix_result *result);

/// Runs one statement in a session of its own, and produces its rows as they are read.
int leibrix_query_stream(leibrix_connection *connection, const char *sql, const leibrix_batch *parameters,
                         leibrix_stream **out);
/// The changes of a stream or materialized view: its columns, then `epoch` and `weight` (-1 retracts a row). They start
/// after `after_epoch`, or now if that is negative. `condition` is NULL or an SQL condition on the columns.
int leibrix_subscribe(leibrix_connection *connection, const char *name, int64_t after_epoch, const char *condition,
                      leibrix_stream **out);
/// Waits for the next batch, which is NULL at the end.
int leibrix_stream_next(leibrix_stream *stream, leibrix_batch **out);
/// Waits at most `timeout_ms`, which may be 0. After a NULL batch, leibrix_stream_is_active tells whether more may
/// come.
int leibrix_stream_try_next(leibrix_stream *stream, int32_t timeout_ms, leibrix_batch **out);
bool leibrix_stream_is_active(const leibrix_stream *stream);
int leibrix_stream_schema(const leibrix_stream *stream, leibrix_schema **out);
/// The warnings of its statement, as leibrix_warnings gives them.
int leibrix_stream_warnings(const leibrix_stream *stream, char **out);
/// Ends the stream and wakes its reader. Any thread may call it.
int leibrix_stream_cancel(leibrix_stream *stream);
void leibrix_stream_free(leibrix_stream *stream);

/// The batch is borrowed for the call: export it to keep its rows.
typedef void (*leibrix_batch_callback)(void *user_data, const leibrix_batch *batch);
/// With LEIBRIX_ERROR, leibrix_last_error has the reason during the call.
typedef void (*leibrix_end_callback)(void *user_data, int status);
/// Reads a stream on a new thread: `on_batch` for each batch in order, then `on_end`, which may be NULL, once.
/// On success the stream belongs to the subscription: do not use or free it. Callbacks may call this library.
int leibrix_subscribe_callback(leibrix_stream *stream, leibrix_batch_callback on_batch, leibrix_end_callback on_end,
                               void *user_data, leibrix_subscription **out);
/// Returns after the last callback has returned, unless it is called from one of this subscription's callbacks.
int leibrix_subscription_cancel(leibrix_subscription *subscription);
bool leibrix_subscription_is_active(const leibrix_subscription *subscription);
void *leibrix_subscription_user_data(const leibrix_subscription *subscription);
/// Cancels first.
void leibrix_subscription_free(leibrix_subscription *subscription);

int leibrix_writer_create(leibrix_connection *connection, const char *source, leibrix_writer **out);
/// Buffers a batch, and flushes every 16,384 rows. The batch must have all of the source's columns: by name, or in
/// order if its columns have no names. Values are converted; if one does not fit, no row of the batch is taken.
int leibrix_writer_write(leibrix_writer *writer, const leibrix_batch *batch);
/// Returns when the rows are durable and every view reflects them. After an error the buffer is empty.
int leibrix_writer_flush(leibrix_writer *writer);
/// Flushes and frees the writer. It is freed after an error too.
int leibrix_writer_close(leibrix_writer *writer);
/// Writes and flushes all batches of an Arrow stream, and always releases it. `rows`, unless NULL, gets the number of
/// leading rows that the source has taken, also after an error.
int leibrix_push(leibrix_connection *connection, const char *source, struct ArrowArrayStream *stream, int64_t *rows);
/// Advances a source's watermark: microseconds since 1970 for a TIMESTAMP, milliseconds for a BIGINT.
int leibrix_advance_watermark(leibrix_connection *connection, const char *source, int64_t time);

/// A batch of unnamed text columns from `rows` * `columns` strings, row by row. A NULL string is SQL's NULL.
int leibrix_batch_create(const char *const *values, int32_t rows, int32_t columns, leibrix_batch **out);
/// Takes over a struct array and its schema, also after an error. The array's buffers are used in place, and may be
/// released from any thread.
int leibrix_batch_import(struct ArrowArray *array, struct ArrowSchema *schema, leibrix_batch **out);
/// Copies the batch into a struct array, which the caller releases. `schema` may be NULL.
int leibrix_batch_export(const leibrix_batch *batch, struct ArrowArray *array, struct ArrowSchema *schema);
int leibrix_batch_export_column(const leibrix_batch *batch, int64_t column, struct ArrowArray *array,
                                struct ArrowSchema *schema);
/// One value as PostgreSQL prints it, in UTC; NULL for SQL's NULL.
int leibrix_batch_text(const leibrix_batch *batch, int64_t row, int64_t column, char **out);
int64_t leibrix_batch_num_rows(const leibrix_batch *batch);
int64_t leibrix_batch_num_columns(const leibrix_batch *batch);
void leibrix_batch_free(leibrix_batch *batch);

int64_t leibrix_schema_num_fields(const leibrix_schema *schema);
int leibrix_schema_field_name(const leibrix_schema *schema, int64_t index, char **out);
/// The SQL type, such as "BIGINT".
int leibrix_schema_field_type(const leibrix_schema *schema, int64_t index, char **out);
int leibrix_schema_export(const leibrix_schema *schema, struct ArrowSchema *out);
void leibrix_schema_free(leibrix_schema *schema);

#ifdef __cplusplus
}
#endif

#endif
