#define _GNU_SOURCE
#include "CMariaDB.h"

#include <dlfcn.h>
#include <limits.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>
#include <zlib.h>

// The archive and the wheel bring their own client library, with its authentication plugins in a folder beside it.
static void use_bundled_plugins(MYSQL *connection) {
	Dl_info library;
	const char *slash = dladdr((void *)mysql_init, &library) ? strrchr(library.dli_fname, '/') : NULL;
	if (!slash)
		return;
	char folder[PATH_MAX];
	snprintf(folder, sizeof folder, "%.*s/mariadb-plugins", (int)(slash - library.dli_fname), library.dli_fname);
	if (access(folder, X_OK) == 0)
		mysql_options(connection, MYSQL_PLUGIN_DIR, folder);
}

static void initialize(void) {
	mysql_library_init(0, NULL, NULL);
}

MYSQL *lbx_mysql_new(int uses_tls, int verifies_server) {
	static pthread_once_t once = PTHREAD_ONCE_INIT;
	pthread_once(&once, initialize);
	MYSQL *connection = mysql_init(NULL);
	if (!connection)
		return NULL;
	unsigned connect_seconds = 5, io_seconds = 30, off = 0, protocol = MYSQL_PROTOCOL_TCP;
	my_bool tls = uses_tls, verify = verifies_server;
	mysql_options(connection, MYSQL_OPT_CONNECT_TIMEOUT, &connect_seconds);
	mysql_options(connection, MYSQL_OPT_READ_TIMEOUT, &io_seconds);
	mysql_options(connection, MYSQL_OPT_WRITE_TIMEOUT, &io_seconds);
	mysql_options(connection, MYSQL_OPT_LOCAL_INFILE, &off);
	mysql_options(connection, MYSQL_OPT_PROTOCOL, &protocol);
	mysql_options(connection, MYSQL_SET_CHARSET_NAME, "utf8mb4");
	mysql_options(connection, MYSQL_OPT_SSL_ENFORCE, &tls);
	mysql_options(connection, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, &verify);
	use_bundled_plugins(connection);
	return connection;
}

int lbx_mysql_request_binlog(MYSQL *connection, const char *file, unsigned long offset, uint32_t server_id) {
	// offset u32 · flags u16 · server id u32 · file name
	char request[10 + 512] = {0};
	size_t length = strnlen(file, 512);
	for (int byte = 0; byte < 4; byte++) {
		request[byte] = offset >> (8 * byte);
		request[6 + byte] = server_id >> (8 * byte);
	}
	memcpy(request + 10, file, length);
	return connection->methods->db_command(connection, COM_BINLOG_DUMP, request, 10 + length, 1, NULL);
}

const uint8_t *lbx_mysql_read_event(MYSQL *connection, size_t *size) {
	unsigned long length = mysql_net_read_packet(connection);
	if (length == 0 || (unsigned)length == (unsigned)packet_error || connection->net.read_pos[0] != 0)
		return NULL;
	*size = length - 1;
	return connection->net.read_pos + 1;
}

int lbx_mysql_is_readable(MYSQL *connection) {
	struct pollfd wanted = {mysql_get_socket(connection), POLLIN, 0};
	return poll(&wanted, 1, 0) > 0;
}

int lbx_mysql_inflate(const uint8_t *input, uint32_t size, int has_header, uint8_t *output, uint32_t capacity) {
	z_stream stream = {.next_in = (Bytef *)input, .avail_in = size, .next_out = output, .avail_out = capacity};
	if (inflateInit2(&stream, has_header ? MAX_WBITS : -MAX_WBITS) != Z_OK)
		return 1;
	int status = inflate(&stream, Z_FINISH);
	inflateEnd(&stream);
	return status != Z_STREAM_END || stream.avail_out != 0;
}
