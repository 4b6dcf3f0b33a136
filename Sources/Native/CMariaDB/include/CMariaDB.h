// MariaDB Connector/C, which also speaks to MySQL, and zstd for compressed transactions.
#pragma once
#include <mariadb/mysql.h>
#include <stdint.h>
#include <zstd.h>

// A handle for TCP and UTF-8, with timeouts, that gives the server no local file. NULL without memory.
MYSQL *lbx_mysql_new(int uses_tls, int verifies_server);

// Asks for the binlog from this place on. 0 on success.
int lbx_mysql_request_binlog(MYSQL *connection, const char *file, unsigned long offset, uint32_t server_id);

// Waits for the next event, which is valid until the next call. NULL after an error and at the stream's end.
const uint8_t *lbx_mysql_read_event(MYSQL *connection, size_t *size);

int lbx_mysql_is_readable(MYSQL *connection);

// Inflates the value of a compressed column, with or without zlib's header. 0 if that fills `output` exactly.
int lbx_mysql_inflate(const uint8_t *input, uint32_t size, int has_header, uint8_t *output, uint32_t capacity);
