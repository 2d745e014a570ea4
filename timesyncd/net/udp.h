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
	uint8_t data[1280]; /* NTS packets are the longest */
	size_t bytes;
	struct sockaddr_storage from;
	socklen_t from_bytes;
	/* The local address to which the datagram was sent; IPv4 is mapped into
	 * IPv6. It is set only if the socket is bound to all addresses, or was
	 * opened with a host name. Otherwise it is zero. */
	struct in6_addr to;
	uint32_t interface; /* the interface's index, if `to` is known */
	/* The kernel's timestamp of the arrival or departure, or 0. */
	int64_t wall_stamp_ns;
	/* This process sent the datagram, and the kernel has returned it with
	 * its departure stamp. */
	bool departed;
};

/* Makes a bound, non-blocking socket that never fragments. *kernel_stamps says
 * whether the kernel stamps its packets. If `address` is a host name,
 * names_listen() chooses the address. On failure, logs the reason and returns
 * -1. */
int udp_open(const char *address, uint16_t port, bool *kernel_stamps);

/* Like udp_open(), for all IPv6 addresses, in addition to a socket for all IPv4
 * addresses. Returns -1 if this host has no IPv6, or after a logged failure. */
int udp_open_six(uint16_t port);

/* Returns BUSY if no datagram waits. After IO, the caller counts the error and
 * tries again later. */
RFS_MUST_USE enum rfs_err udp_receive(int fd, struct udp_datagram *datagram);

/* Returns false if the kernel has no room; the datagram is then lost like any
 * other. With `stamped`, the kernel reports when the datagram leaves: see
 * udp_departure(). */
bool udp_send(int fd, const void *data, size_t bytes,
	      const struct sockaddr_storage *to, socklen_t to_bytes,
	      bool stamped);

/* Sends an answer from the local address to which `question` was sent, because
 * NTP clients drop an answer from any other address. Returns false if the
 * kernel has no room. */
bool udp_answer(int fd, const void *data, size_t bytes,
		const struct udp_datagram *question);

/* Receives a datagram that was sent with `stamped`, together with its departure
 * stamp. datagram->data has the kernel's headers first, and the sent bytes at
 * its end. Returns BUSY if no such datagram waits. */
RFS_MUST_USE enum rfs_err udp_departure(int fd, struct udp_datagram *datagram);

/* Parses a numeric IP address into *where. The text may end with a zone: % and
 * the name or index of an interface. An interface's index may change, so parse
 * the text again for each use. On failure, returns false with errno EINVAL, or
 * ENODEV if there is no such interface now. */
bool udp_parse_zoned(const char *text, uint16_t port,
		     struct sockaddr_storage *where, socklen_t *bytes);

/* Returns true if address and port are equal, and also the zone if both have a
 * zone. */
bool udp_same_address(const struct sockaddr_storage *a,
		      const struct sockaddr_storage *b);

/* The address of a node or a relay, which may be configured as a number or as a
 * host name. */
struct udp_peer {
	char host[HOST_BYTES];
	uint16_t port;
	bool has_name;
	char picked[NAMES_ADDRESS_BYTES];
	struct sockaddr_storage address;
	socklen_t address_bytes; /* 0 while the name has no address */
};

void udp_peer_set(struct udp_peer *peer, const char *host, uint16_t port);
/* Updates the address of a peer that has a host name. Call it before each
 * question, and with `failed` when a question got no answer. */
void udp_peer_follow(struct udp_peer *peer, bool failed);
/* Returns true if a packet from the address `from` may be the peer's. A peer
 * with a numeric address must send from that address. A peer with a host name
 * need not: it listens on all its addresses, and its kernel chooses the source
 * of a packet. */
bool udp_peer_may_send_from(const struct udp_peer *peer,
			    const struct sockaddr_storage *from);

#endif
