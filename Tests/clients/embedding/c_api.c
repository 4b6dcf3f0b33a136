// Every function of leibrix.h that the Python package does not call, and what a C caller can get wrong.
#include <leibrix.h>
#include <semaphore.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static void expect(bool holds, int line) {
	if (holds)
		return;
	fprintf(stderr, "line %d; last error: %s\n", line, leibrix_last_error() ? leibrix_last_error() : "none");
	_Exit(1);
}

#define EXPECT(condition) expect(condition, __LINE__)
#define OK(call) EXPECT((call) == LEIBRIX_OK)
#define FAILS(call, code)                                                                                              \
	EXPECT((call) == LEIBRIX_ERROR && !strcmp(leibrix_last_error_code(), code) && *leibrix_last_error_hint())
#define GIVES(call, wanted) (OK(call), EXPECT(!strcmp(text, wanted)), leibrix_string_free(text))

static leibrix_connection *db;
static char *text;

static void opening(void) {
	EXPECT(!leibrix_last_error() && leibrix_is_closed(NULL));
	FAILS(leibrix_open(NULL, NULL), "LBX-2001");
	FAILS(leibrix_execute(NULL, "SELECT 1", NULL, NULL), "LBX-2001");
	OK(leibrix_create(NULL, &db));
	FAILS(leibrix_execute(db, "SELECT 1", NULL, NULL), "LBX-0004");
	FAILS(leibrix_set_option(db, "thread", "1"), "LBX-1009");
	OK(leibrix_start(db));
	FAILS(leibrix_start(db), "LBX-9002");
	FAILS(leibrix_execute(db, "SELECT '\xff'", NULL, NULL), "LBX-2001");
	leibrix_clear_error();
	EXPECT(!leibrix_last_error());
	OK(leibrix_execute(db, "CREATE SOURCE s (id BIGINT, name VARCHAR); CREATE STREAM o AS SELECT * FROM s", NULL,
	                   NULL));

	leibrix_schema *schema;
	OK(leibrix_get_schema(db, "s", &schema));
	EXPECT(leibrix_schema_num_fields(schema) == 2);
	GIVES(leibrix_schema_field_name(schema, 1, &text), "name");
	GIVES(leibrix_schema_field_type(schema, 0, &text), "BIGINT");
	FAILS(leibrix_schema_field_name(schema, 2, &text), "LBX-2003");
	leibrix_schema_free(schema);
}

static leibrix_batch *querying(void) {
	leibrix_batch *parameters, *batch;
	leibrix_result *result;
	OK(leibrix_execute(db, "CREATE TABLE t (id bigint PRIMARY KEY, name text)", NULL, NULL));
	OK(leibrix_batch_create((const char *[]){"7", "it's longer than 12 bytes"}, 1, 2, &parameters));
	GIVES(leibrix_execute(db, "INSERT INTO t VALUES ($1, $2)", parameters, &text), "INSERT 0 1");
	OK(leibrix_query(db, "SELECT id, max(name) AS name FROM t WHERE id = $1 AND name = $2 GROUP BY 1", parameters,
	                 &result));
	leibrix_batch_free(parameters);
	EXPECT(leibrix_result_num_rows(result) == 1);
	FAILS(leibrix_result_get_batch(result, -1, &batch), "LBX-2003");
	OK(leibrix_result_get_batch(result, 0, &batch));
	leibrix_result_free(result);
	EXPECT(leibrix_batch_num_columns(batch) == 2);
	FAILS(leibrix_batch_text(batch, 1, 0, &text), "LBX-2003");
	return batch;
}

static void arrow(const leibrix_batch *batch) {
	struct ArrowArray array;
	struct ArrowSchema schema;
	leibrix_batch *copy;
	OK(leibrix_batch_export(batch, &array, &schema));
	OK(leibrix_batch_import(&array, &schema, &copy));
	GIVES(leibrix_batch_text(copy, 0, 1, &text), "it's longer than 12 bytes");
	leibrix_batch_free(copy);
	FAILS(leibrix_batch_import(&array, &schema, &copy), "LBX-2001");

	OK(leibrix_batch_export_column(batch, 0, &array, &schema));
	EXPECT(!strcmp(schema.format, "l") && *(const int64_t *)array.buffers[1] == 7);
	FAILS(leibrix_batch_import(&array, &schema, &copy), "LBX-2001");
	EXPECT(!copy && !array.release && !schema.release);
}

struct listener {
	leibrix_subscription *subscription;
	int64_t rows;
	int status;
	sem_t ended;
};

static void on_batch(void *data, const leibrix_batch *batch) {
	struct listener *listener = data;
	listener->rows += leibrix_batch_num_rows(batch);
	OK(leibrix_execute(db, "SELECT 1", NULL, NULL));
	if (listener->rows == 2)
		OK(leibrix_subscription_cancel(listener->subscription));
}

static void on_end(void *data, int status) {
	struct listener *listener = data;
	listener->status = status;
	sem_post(&listener->ended);
}

static void subscribe(struct listener *listener) {
	leibrix_stream *stream;
	sem_init(&listener->ended, 0, 0);
	OK(leibrix_subscribe(db, "o", -1, NULL, &stream));
	FAILS(leibrix_subscribe_callback(stream, NULL, NULL, NULL, &listener->subscription), "LBX-2001");
	OK(leibrix_subscribe_callback(stream, on_batch, on_end, listener, &listener->subscription));
	EXPECT(leibrix_subscription_is_active(listener->subscription));
	EXPECT(leibrix_subscription_user_data(listener->subscription) == listener);
}

static void streaming_and_closing(const leibrix_batch *batch) {
	struct listener reader = {0}, cancelled = {0}, orphaned = {0};
	leibrix_writer *writer;
	subscribe(&reader);
	FAILS(leibrix_writer_create(db, "o", &writer), "LDB-1001");
	OK(leibrix_writer_create(db, "s", &writer));
	OK(leibrix_writer_write(writer, batch));
	OK(leibrix_writer_write(writer, batch));
	OK(leibrix_writer_flush(writer));
	sem_wait(&reader.ended);
	EXPECT(reader.rows == 2 && reader.status == LEIBRIX_OK && !leibrix_subscription_is_active(reader.subscription));
	leibrix_subscription_free(reader.subscription);

	subscribe(&cancelled);
	leibrix_subscription_free(cancelled.subscription);
	EXPECT(sem_trywait(&cancelled.ended) == 0);

	subscribe(&orphaned);
	OK(leibrix_writer_write(writer, batch));
	leibrix_connection_free(db);
	FAILS(leibrix_writer_close(writer), "LBX-0004");
	sem_wait(&orphaned.ended);
	EXPECT(orphaned.rows == 0 && orphaned.status == LEIBRIX_ERROR);
	leibrix_subscription_free(orphaned.subscription);
}

int main(void) {
	opening();
	leibrix_batch *batch = querying();
	streaming_and_closing(batch);
	// After the database is gone.
	arrow(batch);
	leibrix_batch_free(batch);
	return 0;
}
