#define _GNU_SOURCE
#include "CConnectHooks.h"

#include <arpa/inet.h>
#include <dlfcn.h>
#include <errno.h>
#include <netdb.h>
#include <pthread.h>
#include <sys/socket.h>

#define EXPORTED __attribute__((visibility("default")))

static lbx_may_connect may_connect_hook;
static lbx_resolved resolved_hook;

static __typeof__(connect) *next_connect;
static __typeof__(getaddrinfo) *next_getaddrinfo;
static pthread_once_t next_once = PTHREAD_ONCE_INIT;

static void find_next(void) {
	next_connect = dlsym(RTLD_NEXT, "connect");
	next_getaddrinfo = dlsym(RTLD_NEXT, "getaddrinfo");
}

void lbx_connect_hooks_install(lbx_may_connect may_connect, lbx_resolved resolved) {
	may_connect_hook = may_connect;
	resolved_hook = resolved;
}

// False for anything but an IP address. An IPv4 address that is mapped into IPv6 is written as IPv4.
static bool describe(const struct sockaddr *address, socklen_t length, char text[INET6_ADDRSTRLEN], uint16_t *port) {
	if (!address || length < sizeof(struct sockaddr_in))
		return false;
	if (address->sa_family == AF_INET) {
		const struct sockaddr_in *v4 = (const struct sockaddr_in *)address;
		*port = ntohs(v4->sin_port);
		return inet_ntop(AF_INET, &v4->sin_addr, text, INET6_ADDRSTRLEN);
	}
	if (address->sa_family != AF_INET6 || length < sizeof(struct sockaddr_in6))
		return false;
	const struct sockaddr_in6 *v6 = (const struct sockaddr_in6 *)address;
	*port = ntohs(v6->sin6_port);
	if (IN6_IS_ADDR_V4MAPPED(&v6->sin6_addr)) {
		return inet_ntop(AF_INET, &v6->sin6_addr.s6_addr[12], text, INET6_ADDRSTRLEN);
	}
	return inet_ntop(AF_INET6, &v6->sin6_addr, text, INET6_ADDRSTRLEN);
}

// Resolvers and route probes connect datagram sockets.
static bool is_datagram(int descriptor) {
	int type = 0;
	socklen_t length = sizeof type;
	return getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &length) == 0 && type == SOCK_DGRAM;
}

EXPORTED int connect(int descriptor, __CONST_SOCKADDR_ARG address, socklen_t length) {
	pthread_once(&next_once, find_next);
	char text[INET6_ADDRSTRLEN];
	uint16_t port;
	if (may_connect_hook && describe(address.__sockaddr__, length, text, &port) && !is_datagram(descriptor) &&
	    !may_connect_hook(text, port)) {
		errno = EACCES;
		return -1;
	}
	return next_connect(descriptor, address, length);
}

EXPORTED int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **found) {
	pthread_once(&next_once, find_next);
	int status = next_getaddrinfo(name, service, hints, found);
	if (status != 0 || !name || !resolved_hook)
		return status;
	for (const struct addrinfo *entry = *found; entry; entry = entry->ai_next) {
		char text[INET6_ADDRSTRLEN];
		uint16_t port;
		if (describe(entry->ai_addr, entry->ai_addrlen, text, &port))
			resolved_hook(name, text);
	}
	return status;
}
