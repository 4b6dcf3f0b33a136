// PostgreSQL's client library.
#pragma once
#include <postgresql/libpq-fe.h>

// Sends what is queued, waits up to that long for the socket, and reads what has come. 0 when the connection is lost.
int lbx_pq_exchange(PGconn *connection, int milliseconds);
