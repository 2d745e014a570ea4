/* A preloaded shim that cuts a node off from the network, without root.
 *
 *	UNPLUG_WHILE	a path: while this file exists, the process can neither
 *			connect, send nor receive by IP
 *
 * Unix sockets go on, so the node's daemons still reach each other and answer
 * commands. */
#include <dlfcn.h>
#include <errno.h>
#include <stdbool.h>
#include <sys/socket.h>
#include <unistd.h>

#include "allow.h"

#define REAL(name) ((__typeof__(&(name)))dlsym(RTLD_NEXT, #name))

static const char *flag_path;

__attribute__((constructor)) static void begin(void)
{
	flag_path = getenv("UNPLUG_WHILE");
	allow("@access:getsockname");
}

/* Sets errno if the socket is cut off, and else keeps it. */
static bool is_cut(int fd)
{
	struct sockaddr_storage own = {0};
	socklen_t bytes = sizeof(own);
	const int before = errno;
	const bool cut =
		flag_path != NULL && access(flag_path, F_OK) == 0 &&
		getsockname(fd, (struct sockaddr *)&own, &bytes) == 0 &&
		(own.ss_family == AF_INET || own.ss_family == AF_INET6);

	errno = cut ? ENETUNREACH : before;
	return cut;
}

int connect(int fd, __CONST_SOCKADDR_ARG to, socklen_t to_bytes)
{
	return is_cut(fd) ? -1 : REAL(connect)(fd, to, to_bytes);
}

ssize_t send(int fd, const void *data, size_t bytes, int flags)
{
	return is_cut(fd) ? -1 : REAL(send)(fd, data, bytes, flags);
}

ssize_t sendmsg(int fd, const struct msghdr *message, int flags)
{
	return is_cut(fd) ? -1 : REAL(sendmsg)(fd, message, flags);
}

/* What has arrived is read and dropped; else the socket would stay readable. */
ssize_t recv(int fd, void *data, size_t bytes, int flags)
{
	const ssize_t got = REAL(recv)(fd, data, bytes, flags);

	return got > 0 && is_cut(fd) ? -1 : got;
}

ssize_t recvmsg(int fd, struct msghdr *message, int flags)
{
	const ssize_t got = REAL(recvmsg)(fd, message, flags);

	return got > 0 && is_cut(fd) ? -1 : got;
}
