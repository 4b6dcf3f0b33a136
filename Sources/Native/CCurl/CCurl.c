#include "CCurl.h"

#include <curl/curl.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

struct lbx_curl {
	CURL *handle;
	struct curl_slist *fields;
	uint8_t *body;
	size_t count, capacity, limit;
	bool sends_body, was_used, may_have_repeated;
	char error[CURL_ERROR_SIZE];
};

static pthread_once_t library_once = PTHREAD_ONCE_INIT;

static void start_library(void) {
	curl_global_init(CURL_GLOBAL_DEFAULT);
}

lbx_curl *lbx_curl_new(void) {
	pthread_once(&library_once, start_library);
	lbx_curl *client = calloc(1, sizeof *client);
	if (client && (client->handle = curl_easy_init()))
		return client;
	free(client);
	return NULL;
}

static void forget_request(lbx_curl *client) {
	curl_slist_free_all(client->fields);
	free(client->body);
	client->fields = NULL;
	client->body = NULL;
	client->count = client->capacity = 0;
	client->error[0] = 0;
}

void lbx_curl_free(lbx_curl *client) {
	curl_easy_cleanup(client->handle);
	forget_request(client);
	free(client);
}

static size_t receive(char *bytes, size_t size, size_t count, void *context) {
	lbx_curl *client = context;
	if (count > client->limit - client->count)
		return 0;
	if (count > client->capacity - client->count) {
		size_t capacity = 2 * (client->count + count);
		capacity = capacity < client->limit ? capacity : client->limit;
		uint8_t *grown = realloc(client->body, capacity);
		if (!grown)
			return 0;
		client->body = grown;
		client->capacity = capacity;
	}
	if (count > 0)
		memcpy(client->body + client->count, bytes, count);
	client->count += count;
	return count;
}

// A child process must not inherit a connection.
static curl_socket_t open_socket(void *context, curlsocktype purpose, struct curl_sockaddr *address) {
	return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

// libcurl does not read OpenSSL's variables, which all other clients of the process follow.
static void set_roots(CURL *handle, const char *roots) {
	const char *file = *roots ? roots : getenv("SSL_CERT_FILE");
	const char *folder = *roots ? NULL : getenv("SSL_CERT_DIR");
	if (file && *file) {
		curl_easy_setopt(handle, CURLOPT_CAINFO, file);
		curl_easy_setopt(handle, CURLOPT_PROXY_CAINFO, file);
	}
	if (*roots || (folder && *folder)) {
		curl_easy_setopt(handle, CURLOPT_CAPATH, folder);
		curl_easy_setopt(handle, CURLOPT_PROXY_CAPATH, folder);
	}
}

void lbx_curl_begin(lbx_curl *client, const char *method, const char *url, const char *proxy, const char *roots,
                    long connect_ms, long stall_seconds) {
	CURL *handle = client->handle;
	curl_easy_reset(handle);
	forget_request(client);
	client->sends_body = strcmp(method, "PUT") == 0 || strcmp(method, "POST") == 0;
	curl_easy_setopt(handle, CURLOPT_CUSTOMREQUEST, method);
	curl_easy_setopt(handle, CURLOPT_NOBODY, (long)(strcmp(method, "HEAD") == 0));
	curl_easy_setopt(handle, CURLOPT_URL, url);
	// A signature covers the path as it was written.
	curl_easy_setopt(handle, CURLOPT_PATH_AS_IS, 1L);
	curl_easy_setopt(handle, CURLOPT_HTTP_VERSION, (long)CURL_HTTP_VERSION_1_1);
	curl_easy_setopt(handle, CURLOPT_PROXY, proxy);
	curl_easy_setopt(handle, CURLOPT_NOPROXY, "");
	curl_easy_setopt(handle, CURLOPT_NOSIGNAL, 1L);
	curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, connect_ms);
	curl_easy_setopt(handle, CURLOPT_LOW_SPEED_LIMIT, 1L);
	curl_easy_setopt(handle, CURLOPT_LOW_SPEED_TIME, stall_seconds);
	curl_easy_setopt(handle, CURLOPT_OPENSOCKETFUNCTION, open_socket);
	curl_easy_setopt(handle, CURLOPT_WRITEFUNCTION, receive);
	curl_easy_setopt(handle, CURLOPT_WRITEDATA, client);
	curl_easy_setopt(handle, CURLOPT_ERRORBUFFER, client->error);
	set_roots(handle, roots);
}

bool lbx_curl_add_field(lbx_curl *client, const char *line) {
	struct curl_slist *longer = curl_slist_append(client->fields, line);
	if (longer)
		client->fields = longer;
	return longer != NULL;
}

static void describe_failure(lbx_curl *client, CURLcode code) {
	long number = 0;
	curl_easy_getinfo(client->handle, CURLINFO_OS_ERRNO, &number);
	size_t length = strlen(client->error);
	if (code == CURLE_WRITE_ERROR)
		snprintf(client->error, sizeof client->error, "the response is too large");
	else if (length == 0 || strchr(client->error, '@')) // It may quote a proxy's address, with its password.
		snprintf(client->error, sizeof client->error, "%s", curl_easy_strerror(code));
	else if (code == CURLE_COULDNT_CONNECT && number != 0)
		snprintf(client->error + length, sizeof client->error - length, ": %s", strerror((int)number));
}

long lbx_curl_perform(lbx_curl *client, const uint8_t *body, size_t count, size_t response_bytes_max) {
	CURL *handle = client->handle;
	client->limit = response_bytes_max;
	curl_easy_setopt(handle, CURLOPT_HTTPHEADER, client->fields);
	if (client->sends_body || count > 0) {
		curl_easy_setopt(handle, CURLOPT_POSTFIELDSIZE_LARGE, (curl_off_t)count);
		curl_easy_setopt(handle, CURLOPT_POSTFIELDS, count > 0 ? (const char *)body : "");
	}
	CURLcode code = curl_easy_perform(handle);
	long status = 0, connects = 0;
	curl_easy_getinfo(handle, CURLINFO_NUM_CONNECTS, &connects);
	client->may_have_repeated = client->was_used && connects > 0;
	client->was_used = true;
	if (code == CURLE_OK)
		curl_easy_getinfo(handle, CURLINFO_RESPONSE_CODE, &status);
	else
		describe_failure(client, code);
	return status;
}

const char *lbx_curl_error(const lbx_curl *client) {
	return client->error;
}

const uint8_t *lbx_curl_body(const lbx_curl *client, size_t *count) {
	*count = client->count;
	return client->body;
}

const char *lbx_curl_field(const lbx_curl *client, const char *name) {
	struct curl_header *field;
	return curl_easy_header(client->handle, name, 0, CURLH_HEADER, -1, &field) == CURLHE_OK ? field->value : NULL;
}

bool lbx_curl_may_have_repeated(const lbx_curl *client) {
	return client->may_have_repeated;
}
