#define _GNU_SOURCE
#include "lbx_library.h"

#include <dlfcn.h>
#include <signal.h>
#include <stddef.h>

const char *lbx_library_path(void) {
	Dl_info library;
	return dladdr((void *)lbx_library_path, &library) ? library.dli_fname : NULL;
}

void lbx_ignore_broken_pipes(void) {
	struct sigaction current;
	if (sigaction(SIGPIPE, NULL, &current) == 0 && current.sa_handler == SIG_DFL)
		signal(SIGPIPE, SIG_IGN);
}
