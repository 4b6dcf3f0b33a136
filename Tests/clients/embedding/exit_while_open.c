// Exits while a statement runs. The database must stop before the handlers of the libraries below it run.
#include <leibrix.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

static leibrix_connection *connection;
static pthread_t thread;

static void *run_for_ever(void *unused) {
	leibrix_execute(connection, "SELECT max(hash(a.range + b.range)) FROM range(100000000) a, range(100000000) b", NULL,
	                NULL);
	return unused;
}

// Registered before the database opens, as those libraries' handlers are.
static void late_handler(void) {
	pthread_join(thread, NULL);
	puts("stopped");
}

int main(void) {
	atexit(late_handler);
	if (leibrix_open(NULL, &connection) != 0 || pthread_create(&thread, NULL, run_for_ever, NULL) != 0) {
		abort();
	}
	return 0;
}
