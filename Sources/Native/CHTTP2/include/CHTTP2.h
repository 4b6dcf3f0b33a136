// The server's side of an HTTP/2 connection (RFC 9113) as gRPC needs it, on libnghttp2. Bytes go in and out through the caller's hands, and what the
// library tells by callbacks waits here as events. One thread at a time.
#pragma once
#include <stddef.h>
#include <stdint.h>

typedef struct lbx_h2 lbx_h2;

enum {
	LBX_H2_HEADER = 1, // one field of a request: name and value
	LBX_H2_BEGUN = 2,  // all fields have come
	LBX_H2_DATA = 3,   // bytes of the body, in `value`
	LBX_H2_ENDED = 4,  // the client sends no more
	LBX_H2_CLOSED = 5, // the stream is no more, whoever ended it
};

typedef struct {
	int32_t kind;
	int32_t stream;
	const uint8_t *name;
	size_t name_count;
	const uint8_t *value;
	size_t value_count;
} lbx_h2_event;

// A connection that takes so many streams at a time. NULL without memory.
lbx_h2 *lbx_h2_make(uint32_t streams_max);
void lbx_h2_free(lbx_h2 *h2);

// Bytes of the client. 0, or not 0 when the connection is to end once what `lbx_h2_output` gives is sent.
int lbx_h2_input(lbx_h2 *h2, const uint8_t *bytes, size_t count);

// The next event; 0 when there is none. Its bytes are there until the next call.
int lbx_h2_next(lbx_h2 *h2, lbx_h2_event *event);

// Bytes for the client, there until the next call; 0 when there are none now, less when the connection is broken.
ptrdiff_t lbx_h2_output(lbx_h2 *h2, const uint8_t **bytes);

// Begins the answer on a stream: status 200 of gRPC, or another status without a body, which also ends it. 0 when it
// worked. With status 200, a `name` that is not empty adds one header.
int lbx_h2_answer(lbx_h2 *h2, int32_t stream, int status, const char *name, const char *value);

// Gives the client credit for bytes of a request's body. A `window` other than 0 sets how far it may be ahead.
void lbx_h2_consume(lbx_h2 *h2, int32_t stream, size_t count, int32_t window);

// Adds bytes to the body of an answer. How many wait by now, or less than 0 when the stream is no more.
ptrdiff_t lbx_h2_write(lbx_h2 *h2, int32_t stream, const uint8_t *bytes, size_t count);

// Ends an answer. The trailing fields are names and values in turn, each ended by a zero; they take `count` bytes.
int lbx_h2_finish(lbx_h2 *h2, int32_t stream, const char *fields, size_t count);

// Tells the client to begin nothing more here. Streams that run go on.
void lbx_h2_goodbye(lbx_h2 *h2);

// Whether nothing is left to read or write.
int lbx_h2_is_over(lbx_h2 *h2);
