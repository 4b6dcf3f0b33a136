// Lets the executable see every TCP connection that it or any library opens, and the names that were resolved for it.
// An executable that links this defines connect and getaddrinfo itself, so the dynamic linker sends all calls here.
#pragma once
#include <stdbool.h>
#include <stdint.h>

// Addresses are numeric text. A connection that is refused fails with EACCES.
typedef bool (*lbx_may_connect)(const char *address, uint16_t port);
typedef void (*lbx_resolved)(const char *name, const char *address);

// Once, before any other thread starts. Until then calls pass through.
void lbx_connect_hooks_install(lbx_may_connect may_connect, lbx_resolved resolved);
