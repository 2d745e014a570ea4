/* The messages of core/link_map.h: probes and echoes over UDP, and each node's
 * readings (rows) in pings.
 *
 * A datagram, little-endian; zeros fill a probe up to its size:
 *
 *	u16 magic of a probe or an echo, u16 index, u32 sender, u64 token,
 *	u32 round, u32 zero, i64 arrived_wall_ns, i64 held_ns
 *
 * The token is a random number of the receiver, which sends it in its pings
 * over TLS. So only a host on the path can forge a datagram, and that host
 * could as well drop it. An echo goes to the address of the peer's TCP link,
 * whatever the probe's source was.
 */
#ifndef RAFTFS_RAFTD_LINK_PROBES_H
#define RAFTFS_RAFTD_LINK_PROBES_H

#include <sys/socket.h>

#include "peer.pb-c.h"
#include "raftd/core/link_map.h"

struct link_probes {
	int fd; /* borrowed */
	uint64_t token;
	struct link_map map;
	/* This node's readings of its links, as protobuf. The last ping that
	 * link_probes_tell() filled points to them. */
	DistributedFs__LinkReading told[RAFT_NODES_MAX];
	DistributedFs__LinkReading *told_list[RAFT_NODES_MAX];
};

/* Where and how to send probes to a peer; all zero at first. This outlasts the
 * TCP connection, which a bad link may break. */
struct link_probes_path {
	uint64_t token;
	struct sockaddr_storage address;
	socklen_t address_bytes;
	/* The UDP payload size at which a probe is as large as a full TCP
	 * packet to this peer. */
	uint32_t full_bytes;
};

void link_probes_init(struct link_probes *probes, uint32_t self, int udp_fd);

/* Take address and packet size from the connection that this node dialled. */
void link_probes_follow(struct link_probes_path *path, int tcp_fd);

/* link_probes_tell() adds this node's token and readings to a ping, which stays
 * valid until the next call. link_probes_hear() takes them from a peer's
 * ping. */
void link_probes_tell(struct link_probes *probes, DistributedFs__Ping *ping);
void link_probes_hear(struct link_probes *probes, struct link_probes_path *path,
		      uint32_t peer, const DistributedFs__Ping *ping);

/* Sends the probes of the round that the gauge has begun. */
void link_probes_send(const struct link_probes *probes,
		      const struct link_probes_path *path,
		      struct link_gauge *gauge);

struct link_probes_datagram {
	bool is_echo;
	uint32_t sender;
	/* The fields of the datagram. A probe uses this struct too.
	 * echo.returned_wall_ns is the time at which the datagram arrived here.
	 */
	struct link_echo echo;
};

/* Returns false if the datagram is not a probe or echo for this process. */
bool link_probes_parse(const struct link_probes *probes, const uint8_t *image,
		       size_t bytes, int64_t wall_ns,
		       struct link_probes_datagram *datagram);

/* Answer a probe, or count an echo. */
void link_probes_take(struct link_probes *probes,
		      const struct link_probes_path *path,
		      const struct link_probes_datagram *datagram);

#endif
