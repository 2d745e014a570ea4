/* The time socket: datagrams in with the instant they arrived, datagrams out.
 */
#ifndef RAFTFS_TIMESYNCD_NET_UDP_H
#define RAFTFS_TIMESYNCD_NET_UDP_H

#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/socket.h>

#include "common/err.h"
#include "common/config/names.h"

struct udp_datagram {
	uint8_t data[1280]; /* NTS has the longest */
	size_t bytes;
	struct sockaddr_storage from;
	socklen_t from_bytes;
	/* Our address to which it went, IPv4 mapped; zero unless the socket
	 * was opened by a name, or serves all addresses. */
	struct in6_addr to;
	uint32_t interface;    /* its index, if `to` is known */
	int64_t wall_stamp_ns; /* by the kernel, on arrival or departure; 0:
				* none */
	bool departed;	       /* it is one of ours, on its way back with its
				* stamp */
};

/* Close-on-exec and non-blocking, nothing else. -1: logged. */
int udp_socket(int family);

/* Bound, non-blocking, never fragmenting, stamped by the kernel if it can
 * (*kernel_stamps). A name means names_listen(). -1: logged. */
int udp_open(const char *address, uint16_t port, bool *kernel_stamps);

/* The same for all IPv6 addresses, beside a socket for all of IPv4. -1: this
 * host has no IPv6, or the reason is logged. */
int udp_open_six(uint16_t port);

/* BUSY: none waiting. IO: counted by the caller; try again later. */
RFS_MUST_USE enum rfs_err udp_receive(int fd, struct udp_datagram *datagram);

/* Lost like any datagram when the kernel has no room: false. stamped: the
 * kernel is asked for the instant it leaves, see udp_departure(). */
bool udp_send(int fd, const void *data, size_t bytes,
	      const struct sockaddr_storage *to, socklen_t to_bytes,
	      bool stamped);

/* Like udp_send(), from the address to which the question went: NTP clients
 * drop an answer from any other. */
bool udp_answer(int fd, const void *data, size_t bytes,
		const struct udp_datagram *question);

/* A datagram that was sent stamped, back with its stamp: the last `bytes` of
 * data are what was sent, headers of the kernel's before it. BUSY: none. */
RFS_MUST_USE enum rfs_err udp_departure(int fd, struct udp_datagram *datagram);

/* As address_parse(), but the text may end with a zone: % and the name or index
 * of an interface. A name's index may change, so call it for each use. False
 * with errno: EINVAL, or ENODEV if there is no such interface now. */
bool udp_parse_zoned(const char *text, uint16_t port,
		     struct sockaddr_storage *where, socklen_t *bytes);

/* The same address and port, and the same zone if both have one. */
bool udp_same_address(const struct sockaddr_storage *a,
		      const struct sockaddr_storage *b);

/* A node or a relay, by address or by host name. */
struct udp_peer {
	char host[HOST_BYTES];
	uint16_t port;
	bool has_name;
	char picked[NAMES_ADDRESS_BYTES];
	struct sockaddr_storage address;
	socklen_t address_bytes; /* 0: the name has no address yet */
};

void udp_peer_set(struct udp_peer *peer, const char *host, uint16_t port);
/* Call it before each question, and with `failed` when one got no answer. */
void udp_peer_follow(struct udp_peer *peer, bool failed);
/* A peer with a name listens on all its addresses, and its kernel chooses the
 * source of a packet. So only a numeric peer must send from its address. */
bool udp_peer_may_send_from(const struct udp_peer *peer,
			    const struct sockaddr_storage *from);

#endif
