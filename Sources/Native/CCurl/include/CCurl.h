// One HTTP request at a time on a libcurl handle, which keeps its connections for the next.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

typedef struct lbx_curl lbx_curl;

// NULL without memory.
lbx_curl *lbx_curl_new(void);
void lbx_curl_free(lbx_curl *client);

// Begins a request. An empty `proxy` is none, whatever the environment says. Empty `roots` are the system's.
void lbx_curl_begin(lbx_curl *client, const char *method, const char *url, const char *proxy, const char *roots,
                    long connect_ms, long stall_seconds);
// A line such as "Content-Type: text/plain". False without memory.
bool lbx_curl_add_field(lbx_curl *client, const char *line);

// Sends it, and returns the response's status, or 0 if none came whole. Follows no redirect. Blocks.
long lbx_curl_perform(lbx_curl *client, const uint8_t *body, size_t count, size_t response_bytes_max);

// These describe the last request, and are valid until the next begins.
const char *lbx_curl_error(const lbx_curl *client);
const uint8_t *lbx_curl_body(const lbx_curl *client, size_t *count);
// NULL without such a field.
const char *lbx_curl_field(const lbx_curl *client, const char *name);
// libcurl sends a request again when a kept connection turns out to be closed.
bool lbx_curl_may_have_repeated(const lbx_curl *client);
