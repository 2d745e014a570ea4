/* Ports on loopback for tests that run at the same time. */
#ifndef RAFTFS_TESTS_UNIT_PORTS_H
#define RAFTFS_TESTS_UNIT_PORTS_H

#include <arpa/inet.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

/* The range of ports for unit tests. The system tests use lower ports, and the
 * kernel gives higher ones to outgoing connections. */
#define PORTS_FIRST 27000u
#define PORTS_LAST  32000u

/* Reserve a port among all tests of this machine, until this process ends. */
static inline bool ports_reserve(uint16_t port)
{
	struct sockaddr_un name = {.sun_family = AF_UNIX};
	int fd = socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0);

	snprintf(name.sun_path + 1, sizeof(name.sun_path) - 1,
		 "raftfs-test-port-%u", port);
	if (bind(fd, (const struct sockaddr *)&name, sizeof(name)) == 0)
		return true;
	close(fd);
	return false;
}

static inline bool ports_is_free(uint16_t port, int type)
{
	const struct sockaddr_in address = {.sin_family = AF_INET,
					    .sin_port = htons(port),
					    .sin_addr.s_addr =
						    htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, type | SOCK_CLOEXEC, 0);
	bool is_free = bind(fd, (const struct sockaddr *)&address,
			    sizeof(address)) == 0;

	close(fd);
	return is_free;
}

/* Returns a port that is free for TCP and UDP and that no other test uses, or 0
 * if none is left. */
static inline uint16_t ports_take(void)
{
	for (uint16_t port = PORTS_FIRST; port < PORTS_LAST; port++)
		if (ports_reserve(port) && ports_is_free(port, SOCK_STREAM) &&
		    ports_is_free(port, SOCK_DGRAM))
			return port;
	return 0;
}

#endif
