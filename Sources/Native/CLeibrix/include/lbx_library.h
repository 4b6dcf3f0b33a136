// Private to libleibrix.so, and not installed.
#pragma once

/// The file that this code was loaded from, or NULL.
const char *lbx_library_path(void);

/// Ignores SIGPIPE unless the program handles it, so that a peer that hangs up does not end the program.
void lbx_ignore_broken_pipes(void);
