#include "CLibPQ.h"
#include <poll.h>

int lbx_pq_exchange(PGconn *connection, int milliseconds) {
	int unsent = PQflush(connection);
	if (unsent < 0)
		return 0;
	struct pollfd wanted = {PQsocket(connection), POLLIN | (unsent ? POLLOUT : 0), 0};
	if (milliseconds > 0)
		poll(&wanted, 1, milliseconds);
	return PQconsumeInput(connection);
}
