/* UDP with SO_TIMESTAMPING, one socket for asking and answering. */
#include "timesyncd/net/udp.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/net_tstamp.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/ip.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "common/os/log.h"
#include "common/units.h"
#include "common/value.h"
#include "proto/address.h"

/* Expedited forwarding: queues are what time packets suffer from. */
#define DSCP_EF 0xb8
/* 169.254.0.0/16 */
#define LINK_LOCAL_NET 0xa9feu

static bool ask_for_stamps(int fd)
{
	int flags = SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE;

	return setsockopt(fd, SOL_SOCKET, SO_TIMESTAMPING, &flags,
			  sizeof(flags)) == 0;
}

/* Best effort: a path that refuses these still carries time. */
static void tune(int fd, int family)
{
	int discover = IP_PMTUDISC_DO;
	int service = DSCP_EF;

	/* An IPv6 socket may carry IPv4 too. */
	(void)setsockopt(fd, IPPROTO_IP, IP_MTU_DISCOVER, &discover,
			 sizeof(discover));
	(void)setsockopt(fd, IPPROTO_IP, IP_TOS, &service, sizeof(service));
	if (family != AF_INET6)
		return;
	discover = IPV6_PMTUDISC_DO;
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &discover,
			 sizeof(discover));
	(void)setsockopt(fd, IPPROTO_IPV6, IPV6_TCLASS, &service,
			 sizeof(service));
}

static void ask_for_destinations(int fd, int family)
{
	const int on = 1;

	if (family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on,
				 sizeof(on));
	else
		(void)setsockopt(fd, IPPROTO_IP, IP_PKTINFO, &on, sizeof(on));
}

/* By fcntl: simulated networks know no flags in a socket's type. */
static bool set_flags(int fd)
{
	return fcntl(fd, F_SETFD, FD_CLOEXEC) == 0 &&
	       fcntl(fd, F_SETFL, O_NONBLOCK) == 0;
}

/* Makes a plain socket that is close-on-exec and non-blocking. On failure, logs
 * the reason and returns -1. */
static int udp_socket(int family)
{
	int fd = socket(family, SOCK_DGRAM, 0);

	if (fd < 0) {
		log_errno("time socket");
		return -1;
	}
	if (!set_flags(fd)) {
		log_errno("time socket: fcntl");
		close(fd);
		return -1;
	}
	return fd;
}

static bool is_wildcard(const char *address)
{
	return strcmp(address, "0.0.0.0") == 0 || strcmp(address, "::") == 0;
}

int udp_open(const char *address, uint16_t port, bool *kernel_stamps)
{
	struct sockaddr_storage where;
	socklen_t where_bytes;

	if (!address_parse(names_listen(address), port, &where, &where_bytes)) {
		log_error("time socket: %s is not an address", address);
		return -1;
	}
	int fd = udp_socket(where.ss_family);

	if (fd < 0)
		return -1;
	tune(fd, where.ss_family);
	if (!host_is_numeric(address) || (port != 0 && is_wildcard(address)))
		ask_for_destinations(fd, where.ss_family);
	*kernel_stamps = ask_for_stamps(fd);
	if (address_bind(fd, &where, where_bytes) != 0) {
		log_errno("time socket: bind %s port %u", address, port);
		close(fd);
		return -1;
	}
	return fd;
}

int udp_open_six(uint16_t port)
{
	const struct sockaddr_in6 where = {.sin6_family = AF_INET6,
					   .sin6_port = htons(port)};
	const int fd = socket(AF_INET6, SOCK_DGRAM, 0), on = 1;

	if (fd < 0)
		return -1;
	tune(fd, AF_INET6);
	ask_for_destinations(fd, AF_INET6);
	(void)ask_for_stamps(fd);
	if (set_flags(fd) &&
	    setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof(on)) == 0 &&
	    bind(fd, (const struct sockaddr *)&where, sizeof(where)) == 0)
		return fd;
	log_warn("time socket: bind :: port %u: %s; answering by IPv4 only",
		 port, strerror(errno));
	close(fd);
	return -1;
}

static int64_t find_stamp(struct msghdr *message)
{
	for (struct cmsghdr *head = CMSG_FIRSTHDR(message); head != NULL;
	     head = CMSG_NXTHDR(message, head)) {
		struct timespec stamp[3];

		if (head->cmsg_level != SOL_SOCKET ||
		    head->cmsg_type != SCM_TIMESTAMPING ||
		    head->cmsg_len < CMSG_LEN(sizeof(stamp)))
			continue;
		memcpy(stamp, CMSG_DATA(head), sizeof(stamp));
		return stamp[0].tv_sec * NS_PER_SEC + stamp[0].tv_nsec;
	}
	return 0;
}

static void find_destination(struct msghdr *message,
			     struct udp_datagram *datagram)
{
	struct in6_pktinfo six = {.ipi6_ifindex = 0};

	for (struct cmsghdr *head = CMSG_FIRSTHDR(message); head != NULL;
	     head = CMSG_NXTHDR(message, head)) {
		struct in_pktinfo four;

		if (head->cmsg_level == IPPROTO_IPV6 &&
		    head->cmsg_type == IPV6_PKTINFO &&
		    head->cmsg_len >= CMSG_LEN(sizeof(six)))
			memcpy(&six, CMSG_DATA(head), sizeof(six));
		if (head->cmsg_level != IPPROTO_IP ||
		    head->cmsg_type != IP_PKTINFO ||
		    head->cmsg_len < CMSG_LEN(sizeof(four)))
			continue;
		memcpy(&four, CMSG_DATA(head), sizeof(four));
		six.ipi6_addr.s6_addr16[5] = 0xffff;
		six.ipi6_addr.s6_addr32[3] = four.ipi_spec_dst.s_addr;
		six.ipi6_ifindex = (uint32_t)four.ipi_ifindex;
	}
	datagram->to = six.ipi6_addr;
	datagram->interface = six.ipi6_ifindex;
}

/* An IPv6 socket shows IPv4 senders as mapped addresses, but also sends to plain
 * ones. So each host has one form. */
static void unmap(struct sockaddr_storage *address, socklen_t *bytes)
{
	const struct sockaddr_in6 *six = (const void *)address;
	struct sockaddr_in four = {.sin_family = AF_INET};

	if (*bytes != sizeof(*six) || address->ss_family != AF_INET6 ||
	    !IN6_IS_ADDR_V4MAPPED(&six->sin6_addr))
		return;
	four.sin_port = six->sin6_port;
	memcpy(&four.sin_addr, &six->sin6_addr.s6_addr[12], 4);
	memset(address, 0, sizeof(*six));
	memcpy(address, &four, sizeof(four));
	*bytes = sizeof(four);
}

static enum rfs_err receive(int fd, struct udp_datagram *datagram, int flags)
{
	union {
		struct cmsghdr align;
		char space[256];
	} control;
	struct iovec iov = { datagram->data, sizeof(datagram->data) };
	struct msghdr message = {
		.msg_name = &datagram->from,
		.msg_namelen = sizeof(datagram->from),
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = sizeof(control),
	};
	ssize_t bytes = recvmsg(fd, &message, flags);

	if (bytes < 0)
		return errno == EAGAIN || errno == EINTR ? RFS_ERR_BUSY :
							   RFS_ERR_IO;
	datagram->bytes = (size_t)bytes;
	datagram->from_bytes = message.msg_namelen;
	unmap(&datagram->from, &datagram->from_bytes);
	find_destination(&message, datagram);
	datagram->wall_stamp_ns = find_stamp(&message);
	datagram->departed = (message.msg_flags & MSG_ERRQUEUE) != 0;
	return RFS_ERR_OK;
}

enum rfs_err udp_receive(int fd, struct udp_datagram *datagram)
{
	return receive(fd, datagram, 0);
}

enum rfs_err udp_departure(int fd, struct udp_datagram *datagram)
{
	return receive(fd, datagram, MSG_ERRQUEUE);
}

/* One control message; type 0: none. */
struct extra {
	int level, type;
	size_t bytes;
	union {
		uint32_t stamps;
		struct in_pktinfo four;
		struct in6_pktinfo six;
	} value;
};

/* Without the extra if the kernel refuses it. */
static bool send_with(int fd, const void *data, size_t bytes,
		      const struct sockaddr_storage *to, socklen_t to_bytes,
		      const struct extra *extra)
{
	struct iovec iov = { (void *)(uintptr_t)data, bytes };
	union {
		struct cmsghdr head;
		char space[CMSG_SPACE(sizeof(extra->value))];
	} control = { .space = { 0 } };
	struct msghdr message = {
		.msg_name = (void *)(uintptr_t)to,
		.msg_namelen = to_bytes,
		.msg_iov = &iov,
		.msg_iovlen = 1,
		.msg_control = &control,
		.msg_controllen = CMSG_SPACE(extra->bytes),
	};

	control.head.cmsg_level = extra->level;
	control.head.cmsg_type = extra->type;
	control.head.cmsg_len = CMSG_LEN(extra->bytes);
	memcpy(control.space + CMSG_LEN(0), &extra->value, extra->bytes);
	if (extra->type != 0 && sendmsg(fd, &message, 0) >= 0)
		return true;
	message.msg_control = NULL;
	message.msg_controllen = 0;
	return sendmsg(fd, &message, 0) >= 0;
}

bool udp_send(int fd, const void *data, size_t bytes,
	      const struct sockaddr_storage *to, socklen_t to_bytes,
	      bool stamped)
{
	const struct extra extra = {
		.level = SOL_SOCKET,
		.type = stamped ? SO_TIMESTAMPING : 0,
		.bytes = sizeof(extra.value.stamps),
		.value.stamps = SOF_TIMESTAMPING_TX_SOFTWARE,
	};

	if (to != NULL && to_bytes == 0)
		return false; /* a name without an address */
	return send_with(fd, data, bytes, to, to_bytes, &extra);
}

/* Routes do not tell the link of a link-local address. 0: they decide. */
static uint32_t interface_back(const struct udp_datagram *question)
{
	const struct sockaddr_in *from = (const void *)&question->from;
	const bool is_link_local =
		from->sin_family == AF_INET
			? ntohl(from->sin_addr.s_addr) >> 16 == LINK_LOCAL_NET
			: IN6_IS_ADDR_LINKLOCAL(&question->to);

	return is_link_local ? question->interface : 0;
}

bool udp_answer(int fd, const void *data, size_t bytes,
		const struct udp_datagram *question)
{
	const uint32_t interface = interface_back(question);
	struct extra extra = { .type = 0 };

	if (IN6_IS_ADDR_V4MAPPED(&question->to))
		extra = (struct extra){
			.level = IPPROTO_IP,
			.type = IP_PKTINFO,
			.bytes = sizeof(extra.value.four),
			.value.four.ipi_spec_dst.s_addr =
				question->to.s6_addr32[3],
			.value.four.ipi_ifindex = (int)interface,
		};
	else if (!IN6_IS_ADDR_UNSPECIFIED(&question->to))
		extra = (struct extra){
			.level = IPPROTO_IPV6,
			.type = IPV6_PKTINFO,
			.bytes = sizeof(extra.value.six),
			.value.six.ipi6_addr = question->to,
			.value.six.ipi6_ifindex = interface,
		};
	return send_with(fd, data, bytes, &question->from, question->from_bytes,
			 &extra);
}

/* 0: there is no such interface. */
static uint32_t index_of_zone(const char *zone)
{
	char name[IF_NAMESIZE];
	uint64_t index;

	if (value_parse_digits(zone, 10, &index) != RFS_ERR_OK)
		return if_nametoindex(zone);
	return index <= INT32_MAX && if_indextoname((uint32_t)index, name) != NULL
		       ? (uint32_t)index
		       : 0;
}

bool udp_parse_zoned(const char *text, uint16_t port,
		     struct sockaddr_storage *where, socklen_t *bytes)
{
	struct sockaddr_in6 *six = (void *)where;
	const int bare_bytes = (int)strcspn(text, "%");
	char bare[HOST_BYTES];

	snprintf(bare, sizeof(bare), "%.*s", bare_bytes, text);
	errno = EINVAL;
	if (!address_parse(bare, port, where, bytes))
		return false;
	if (text[bare_bytes] == '\0')
		return true;
	six->sin6_scope_id = index_of_zone(text + bare_bytes + 1);
	errno = ENODEV;
	return six->sin6_scope_id != 0;
}

bool udp_same_address(const struct sockaddr_storage *a,
		      const struct sockaddr_storage *b)
{
	if (a->ss_family != b->ss_family)
		return false;
	if (a->ss_family == AF_INET) {
		const struct sockaddr_in *x = (const void *)a;
		const struct sockaddr_in *y = (const void *)b;

		return x->sin_port == y->sin_port &&
		       x->sin_addr.s_addr == y->sin_addr.s_addr;
	}

	const struct sockaddr_in6 *x = (const void *)a;
	const struct sockaddr_in6 *y = (const void *)b;

	return x->sin6_port == y->sin6_port &&
	       (x->sin6_scope_id == y->sin6_scope_id || x->sin6_scope_id == 0 ||
		y->sin6_scope_id == 0) &&
	       memcmp(&x->sin6_addr, &y->sin6_addr, sizeof(x->sin6_addr)) == 0;
}

static void pick_address(struct udp_peer *peer, bool failed)
{
	peer->address_bytes = 0;
	if (names_pick(peer->host, failed, peer->picked) &&
	    address_parse(peer->picked, peer->port, &peer->address,
			  &peer->address_bytes))
		unmap(&peer->address, &peer->address_bytes);
}

void udp_peer_set(struct udp_peer *peer, const char *host, uint16_t port)
{
	snprintf(peer->host, sizeof(peer->host), "%s", host);
	peer->port = port;
	peer->has_name = !host_is_numeric(host);
	pick_address(peer, false);
}

void udp_peer_follow(struct udp_peer *peer, bool failed)
{
	if (peer->has_name)
		pick_address(peer, failed);
}

bool udp_peer_may_send_from(const struct udp_peer *peer,
			    const struct sockaddr_storage *from)
{
	return peer->has_name || udp_same_address(from, &peer->address);
}
