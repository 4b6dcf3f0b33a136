#include "CHTTP2.h"
#include <nghttp2/nghttp2.h>
#include <stdlib.h>
#include <string.h>

// Bytes of one request's fields; a client that sends more is wrong.
#define FIELDS_MAX (16 << 10)
#define TRAILERS_MAX 8
// Streams bound what waits, so the connection's window only has to stay out of their way.
#define CONNECTION_WINDOW (16 << 20)

typedef struct {
	uint8_t *bytes;
	size_t head, count, capacity;
} queue;

// An event as it waits: this, then its name and value.
typedef struct {
	int32_t kind, stream;
	size_t name_count, value_count;
} record;

// A request and its answer. All of a connection hang together, so that those left at its end are freed.
typedef struct exchange {
	struct exchange *next, **link;
	queue body;
	char *trailers;
	size_t trailers_count;
	size_t fields_count;
} exchange;

struct lbx_h2 {
	nghttp2_session *session;
	queue events;
	exchange *exchanges;
};

static int push(queue *queue, const void *bytes, size_t count) {
	if (count == 0)
		return 0;
	if (queue->capacity - queue->count < count) {
		size_t used = queue->count - queue->head, capacity = queue->capacity ? queue->capacity : 1024;
		while (capacity - used < count)
			capacity *= 2;
		uint8_t *grown = malloc(capacity);
		if (!grown)
			return -1;
		if (used)
			memcpy(grown, queue->bytes + queue->head, used);
		free(queue->bytes);
		queue->bytes = grown;
		queue->head = 0;
		queue->count = used;
		queue->capacity = capacity;
	}
	memcpy(queue->bytes + queue->count, bytes, count);
	queue->count += count;
	return 0;
}

static int tell(lbx_h2 *h2, int32_t kind, int32_t stream, const uint8_t *name, size_t name_count, const uint8_t *value, size_t value_count) {
	record record = {kind, stream, name_count, value_count};
	int failed = push(&h2->events, &record, sizeof record) || push(&h2->events, name, name_count) || push(&h2->events, value, value_count);
	return failed ? NGHTTP2_ERR_CALLBACK_FAILURE : 0;
}

// MARK: What the library tells

static int on_begin_headers(nghttp2_session *session, const nghttp2_frame *frame, void *user) {
	if (frame->hd.type != NGHTTP2_HEADERS || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		return 0;
	exchange *exchange = calloc(1, sizeof *exchange);
	if (!exchange)
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	lbx_h2 *h2 = user;
	exchange->next = h2->exchanges;
	exchange->link = &h2->exchanges;
	if (exchange->next)
		exchange->next->link = &exchange->next;
	h2->exchanges = exchange;
	return nghttp2_session_set_stream_user_data(session, frame->hd.stream_id, exchange);
}

static int on_header(nghttp2_session *session, const nghttp2_frame *frame, const uint8_t *name, size_t name_count, const uint8_t *value, size_t value_count,
                     uint8_t flags, void *user) {
	exchange *exchange = nghttp2_session_get_stream_user_data(session, frame->hd.stream_id);
	// Fields behind a request's body mean nothing to gRPC.
	if (!exchange || frame->headers.cat != NGHTTP2_HCAT_REQUEST)
		return 0;
	exchange->fields_count += name_count + value_count + 32;
	if (exchange->fields_count > FIELDS_MAX)
		return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
	return tell(user, LBX_H2_HEADER, frame->hd.stream_id, name, name_count, value, value_count);
}

static int on_frame(nghttp2_session *session, const nghttp2_frame *frame, void *user) {
	int32_t stream = frame->hd.stream_id;
	if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA)
		return 0;
	if (!nghttp2_session_get_stream_user_data(session, stream))
		return 0;
	if (frame->hd.type == NGHTTP2_HEADERS && frame->headers.cat == NGHTTP2_HCAT_REQUEST && tell(user, LBX_H2_BEGUN, stream, NULL, 0, NULL, 0))
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	return frame->hd.flags & NGHTTP2_FLAG_END_STREAM ? tell(user, LBX_H2_ENDED, stream, NULL, 0, NULL, 0) : 0;
}

static int on_data(nghttp2_session *session, uint8_t flags, int32_t stream, const uint8_t *bytes, size_t count, void *user) {
	if (nghttp2_session_consume_connection(session, count))
		return NGHTTP2_ERR_CALLBACK_FAILURE;
	return tell(user, LBX_H2_DATA, stream, NULL, 0, bytes, count);
}

static void release(exchange *exchange) {
	*exchange->link = exchange->next;
	if (exchange->next)
		exchange->next->link = exchange->link;
	free(exchange->body.bytes);
	free(exchange->trailers);
	free(exchange);
}

static int on_close(nghttp2_session *session, int32_t stream, uint32_t code, void *user) {
	exchange *exchange = nghttp2_session_get_stream_user_data(session, stream);
	if (!exchange)
		return 0;
	release(exchange);
	nghttp2_session_set_stream_user_data(session, stream, NULL);
	return tell(user, LBX_H2_CLOSED, stream, NULL, 0, NULL, 0);
}

static nghttp2_nv field(const char *name, size_t name_count, const char *value, size_t value_count) {
	return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, name_count, value_count, NGHTTP2_NV_FLAG_NONE};
}

static int submit_trailers(nghttp2_session *session, int32_t stream, const exchange *exchange) {
	nghttp2_nv fields[TRAILERS_MAX];
	size_t count = 0, at = 0;
	while (at < exchange->trailers_count && count < TRAILERS_MAX) {
		const char *name = exchange->trailers + at, *value = name + strlen(name) + 1;
		fields[count++] = field(name, strlen(name), value, strlen(value));
		at = value + strlen(value) + 1 - exchange->trailers;
	}
	return nghttp2_submit_trailer(session, stream, fields, count);
}

// Bytes of an answer's body, as many as the client takes now.
static ssize_t on_wanted(nghttp2_session *session, int32_t stream, uint8_t *bytes, size_t most, uint32_t *flags, nghttp2_data_source *source, void *user) {
	exchange *exchange = source->ptr;
	size_t left = exchange->body.count - exchange->body.head, count = left < most ? left : most;
	if (count)
		memcpy(bytes, exchange->body.bytes + exchange->body.head, count);
	exchange->body.head += count;
	if (count < left)
		return count;
	exchange->body.head = exchange->body.count = 0;
	if (!exchange->trailers)
		return count ? (ssize_t)count : NGHTTP2_ERR_DEFERRED;
	*flags |= NGHTTP2_DATA_FLAG_EOF | NGHTTP2_DATA_FLAG_NO_END_STREAM;
	return submit_trailers(session, stream, exchange) ? NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE : (ssize_t)count;
}

// MARK: A connection

lbx_h2 *lbx_h2_make(uint32_t streams_max) {
	lbx_h2 *h2 = calloc(1, sizeof *h2);
	nghttp2_session_callbacks *callbacks = NULL;
	if (!h2 || nghttp2_session_callbacks_new(&callbacks)) {
		free(h2);
		return NULL;
	}
	nghttp2_session_callbacks_set_on_begin_headers_callback(callbacks, on_begin_headers);
	nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
	nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
	nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
	nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
	nghttp2_option *option = NULL;
	int failed = nghttp2_option_new(&option);
	if (!failed) {
		nghttp2_option_set_no_auto_window_update(option, 1);
		failed = nghttp2_session_server_new2(&h2->session, callbacks, h2, option);
		nghttp2_option_del(option);
	}
	nghttp2_session_callbacks_del(callbacks);
	nghttp2_settings_entry settings[] = {{NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, streams_max}, {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, FIELDS_MAX}};
	if (failed || nghttp2_submit_settings(h2->session, NGHTTP2_FLAG_NONE, settings, 2) ||
	    nghttp2_session_set_local_window_size(h2->session, NGHTTP2_FLAG_NONE, 0, CONNECTION_WINDOW)) {
		lbx_h2_free(h2);
		return NULL;
	}
	return h2;
}

void lbx_h2_free(lbx_h2 *h2) {
	while (h2->exchanges)
		release(h2->exchanges);
	nghttp2_session_del(h2->session);
	free(h2->events.bytes);
	free(h2);
}

int lbx_h2_input(lbx_h2 *h2, const uint8_t *bytes, size_t count) {
	return nghttp2_session_mem_recv(h2->session, bytes, count) != (ssize_t)count;
}

int lbx_h2_next(lbx_h2 *h2, lbx_h2_event *event) {
	queue *events = &h2->events;
	if (events->head == events->count) {
		events->head = events->count = 0;
		return 0;
	}
	record record;
	const uint8_t *at = events->bytes + events->head;
	memcpy(&record, at, sizeof record);
	at += sizeof record;
	*event = (lbx_h2_event){record.kind, record.stream, at, record.name_count, at + record.name_count, record.value_count};
	events->head += sizeof record + record.name_count + record.value_count;
	return 1;
}

ptrdiff_t lbx_h2_output(lbx_h2 *h2, const uint8_t **bytes) {
	return nghttp2_session_mem_send(h2->session, bytes);
}

void lbx_h2_consume(lbx_h2 *h2, int32_t stream, size_t count, int32_t window) {
	nghttp2_session_consume_stream(h2->session, stream, count);
	if (window)
		nghttp2_session_set_local_window_size(h2->session, NGHTTP2_FLAG_NONE, stream, window);
}

int lbx_h2_answer(lbx_h2 *h2, int32_t stream, int status, const char *name, const char *value) {
	exchange *exchange = nghttp2_session_get_stream_user_data(h2->session, stream);
	if (!exchange)
		return -1;
	if (status != 200) {
		const char text[4] = {'0' + status / 100, '0' + status / 10 % 10, '0' + status % 10, 0};
		nghttp2_nv fields[] = {field(":status", 7, text, 3)};
		return nghttp2_submit_response(h2->session, stream, fields, 1, NULL);
	}
	nghttp2_nv fields[] = {field(":status", 7, "200", 3), field("content-type", 12, "application/grpc", 16),
	                       field(name, strlen(name), value, strlen(value))};
	nghttp2_data_provider body = {{.ptr = exchange}, on_wanted};
	return nghttp2_submit_response(h2->session, stream, fields, *name ? 3 : 2, &body);
}

ptrdiff_t lbx_h2_write(lbx_h2 *h2, int32_t stream, const uint8_t *bytes, size_t count) {
	exchange *exchange = nghttp2_session_get_stream_user_data(h2->session, stream);
	if (!exchange || push(&exchange->body, bytes, count))
		return -1;
	// An error here says that the library had not stopped asking.
	nghttp2_session_resume_data(h2->session, stream);
	return exchange->body.count - exchange->body.head;
}

int lbx_h2_finish(lbx_h2 *h2, int32_t stream, const char *fields, size_t count) {
	exchange *exchange = nghttp2_session_get_stream_user_data(h2->session, stream);
	if (!exchange || exchange->trailers)
		return -1;
	exchange->trailers = malloc(count);
	if (!exchange->trailers)
		return -1;
	memcpy(exchange->trailers, fields, count);
	exchange->trailers_count = count;
	nghttp2_session_resume_data(h2->session, stream);
	return 0;
}

void lbx_h2_goodbye(lbx_h2 *h2) {
	nghttp2_submit_goaway(h2->session, NGHTTP2_FLAG_NONE, nghttp2_session_get_last_proc_stream_id(h2->session), NGHTTP2_NO_ERROR, NULL, 0);
}

int lbx_h2_is_over(lbx_h2 *h2) {
	return !nghttp2_session_want_read(h2->session) && !nghttp2_session_want_write(h2->session);
}
