/* IPv4, IPv6 and unix sockets. */
#include "proto/address.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/tcp.h>
#include <netinet/in.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/os/host.h"
#include "common/os/log.h"

#define SILENCE_MAX_MS 5000
#define LAN_RTT_US     1000u
#define QUEUED_US      100000u /* more than a delayed acknowledgement */
#define QUEUED_FOR_MS  30000   /* only data renews the round-trip time */
#define IDLE_SEC       2       /* then TCP probes the peer */

bool address_parse(const char *text, uint16_t port,
		   struct sockaddr_storage *where, socklen_t *bytes)
{
	struct sockaddr_in *v4 = (struct sockaddr_in *)where;
	struct sockaddr_in6 *v6 = (struct sockaddr_in6 *)where;

	memset(where, 0, sizeof(*where));
	if (inet_pton(AF_INET, text, &v4->sin_addr) == 1) {
		v4->sin_family = AF_INET;
		v4->sin_port = htons(port);
		*bytes = sizeof(*v4);
		return true;
	}
	if (inet_pton(AF_INET6, text, &v6->sin6_addr) == 1) {
		v6->sin6_family = AF_INET6;
		v6->sin6_port = htons(port);
		*bytes = sizeof(*v6);
		return true;
	}
	return false;
}

bool address_split(const char *text, uint16_t default_port, char *host,
		   size_t host_bytes, uint16_t *port)
{
	char found[HOST_BYTES];
	uint16_t found_port = default_port;

	if (host_split(text, found, &found_port) != NULL ||
	    strlen(found) >= host_bytes)
		return false;
	strcpy(host, found);
	*port = found_port;
	return true;
}

void address_text(const struct sockaddr *where, char *text)
{
	const struct sockaddr_in *v4 = (const void *)where;
	const struct sockaddr_in6 *v6 = (const void *)where;

	if (where->sa_family == AF_INET)
		inet_ntop(AF_INET, &v4->sin_addr, text, INET6_ADDRSTRLEN);
	else
		inet_ntop(AF_INET6, &v6->sin6_addr, text, INET6_ADDRSTRLEN);
}

void address_of_peer(int fd, char *text)
{
	struct sockaddr_in6 peer = {0};
	socklen_t bytes = sizeof(peer);

	if (getpeername(fd, (struct sockaddr *)&peer, &bytes) != 0)
		text[0] = '\0';
	else if (peer.sin6_family == AF_INET6 &&
		 IN6_IS_ADDR_V4MAPPED(&peer.sin6_addr))
		inet_ntop(AF_INET, peer.sin6_addr.s6_addr + 12, text,
			  INET6_ADDRSTRLEN);
	else
		address_text((struct sockaddr *)&peer, text);
}

bool address_unix(const char *path, struct sockaddr_un *where)
{
	*where = (struct sockaddr_un){.sun_family = AF_UNIX};
	if (strlen(path) >= sizeof(where->sun_path)) {
		errno = ENAMETOOLONG;
		return false;
	}
	strcpy(where->sun_path, path);
	return true;
}

/* The abstract address "raftfs/PID.FD/PROGRAM". A socket works without it. */
static void bind_to_program(int fd)
{
	struct sockaddr_un own = {.sun_family = AF_UNIX};
	int bytes = snprintf(own.sun_path + 1, sizeof(own.sun_path) - 1,
			     "raftfs/%d.%d/%.15s", (int)getpid(), fd,
			     program_invocation_short_name);

	(void)bind(fd, (struct sockaddr *)&own,
		   offsetof(struct sockaddr_un, sun_path) + 1 + bytes);
}

void address_peer_program(int fd, char *name, size_t size)
{
	struct sockaddr_un peer = {0};
	socklen_t bytes = sizeof(peer) - 1; /* a NUL stays at the end */
	const char *slash = NULL;

	if (getpeername(fd, (struct sockaddr *)&peer, &bytes) == 0)
		slash = strrchr(peer.sun_path + 1, '/');
	snprintf(name, size, "%s", slash != NULL ? slash + 1 : "");
}

int address_connect(const char *path)
{
	struct sockaddr_un where;
	int fd, saved;

	if (!address_unix(path, &where))
		return -1;
	fd = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return -1;
	bind_to_program(fd);
	if (connect(fd, (const struct sockaddr *)&where, sizeof(where)) == 0)
		return fd;
	saved = errno;
	close(fd);
	errno = saved;
	return -1;
}

int address_bind(int fd, const struct sockaddr_storage *where, socklen_t bytes)
{
	const struct sockaddr *address = (const struct sockaddr *)where;
	char text[INET6_ADDRSTRLEN];
	const int on = 1;

	if (bind(fd, address, bytes) == 0)
		return 0;
	/* The option of IPv4 also holds for a socket of IPv6. */
	if (errno != EADDRNOTAVAIL ||
	    setsockopt(fd, IPPROTO_IP, IP_FREEBIND, &on, sizeof(on)) != 0 ||
	    bind(fd, address, bytes) != 0)
		return -1;
	address_text(address, text);
	log_warn("this host does not have the address %s; the socket will "
		 "receive once it does",
		 text);
	return 0;
}

int address_listen(const char *text, uint16_t port)
{
	struct sockaddr_storage where;
	socklen_t bytes;
	int fd, saved, on = 1;

	if (!address_parse(text, port, &where, &bytes)) {
		errno = EINVAL;
		return -1;
	}
	fd = socket(where.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC,
		    0);
	if (fd < 0 ||
	    (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
	     address_bind(fd, &where, bytes) == 0 &&
	     listen(fd, ADDRESS_BACKLOG) == 0))
		return fd;
	saved = errno;
	close(fd);
	errno = saved;
	return -1;
}

void address_notice_silence(int fd)
{
	const int options[][3] = {
		{IPPROTO_TCP, TCP_USER_TIMEOUT, SILENCE_MAX_MS},
		{IPPROTO_TCP, TCP_KEEPIDLE, IDLE_SEC},
		{IPPROTO_TCP, TCP_KEEPINTVL, 1},
		{SOL_SOCKET, SO_KEEPALIVE, 1},
	};

	for (size_t i = 0; i < sizeof(options) / sizeof(options[0]); i++)
		setsockopt(fd, options[i][0], options[i][1], &options[i][2],
			   sizeof(int));
}

void address_excuse_delay(int fd, bool excuses)
{
	const int limit_ms = excuses ? 0 : SILENCE_MAX_MS;

	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms,
		   sizeof(limit_ms));
}

void address_limit_silence(int fd, int limit_ms)
{
	if (limit_ms == 0)
		limit_ms = SILENCE_MAX_MS;
	setsockopt(fd, IPPROTO_TCP, TCP_USER_TIMEOUT, &limit_ms,
		   sizeof(limit_ms));
}

bool address_is_answered(int fd)
{
	struct tcp_info info = {0};
	socklen_t bytes = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
	       info.tcpi_last_ack_recv < SILENCE_MAX_MS;
}

/* The variation shows a new queue sooner than the mean does. */
bool address_is_queued(int fd)
{
	struct tcp_info info = {0};
	socklen_t bytes = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
	       info.tcpi_last_data_sent < QUEUED_FOR_MS &&
	       info.tcpi_rtt + 2 * (uint64_t)info.tcpi_rttvar >=
		       (uint64_t)info.tcpi_min_rtt + QUEUED_US;
}

bool address_loses_packets(int fd)
{
	struct tcp_info info;
	socklen_t bytes = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
	       info.tcpi_retransmits >= 2;
}

bool address_swap_congestion(int fd, const char *from, const char *to)
{
	char name[16] = "";
	struct tcp_info info = {0};
	socklen_t name_bytes = sizeof(name) - 1, bytes = sizeof(info);

	return getsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, name, &name_bytes) ==
		       0 &&
	       strcmp(name, from) == 0 &&
	       getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes) == 0 &&
	       info.tcpi_min_rtt <= LAN_RTT_US &&
	       setsockopt(fd, IPPROTO_TCP, TCP_CONGESTION, to,
			  (socklen_t)strlen(to)) == 0;
}

uint32_t address_segments_received(int fd)
{
	struct tcp_info info = {0};
	socklen_t bytes = sizeof(info);

	(void)getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &bytes);
	return info.tcpi_data_segs_in;
}
