/* Types that the probe rtt_tcp shares with its readers. The probe measures the
 * round trips of TCP connections to peers. Keys and values are laid out to be
 * read with bpftool. */
#ifndef RAFTFS_BPF_RTT_TCP_H
#define RAFTFS_BPF_RTT_TCP_H

#include "bpf/probe.h"

#define RTT_TCP_ADDRESSES_MAX 8 /* most addresses of one peer */

/* A map key: an address and port on which a peer listens. The loader fills that
 * map. Only connections that this node opens are counted, so each connection is
 * counted once in the cluster. */
struct endpoint_key {
	__u8 address[16]; /* IPv6, or IPv4 mapped into it */
	__u16 port;	  /* in host byte order */
	__u16 reserved;	  /* zero */
};

/* The value for an endpoint_key: the peer that listens on the address. */
struct endpoint {
	struct peer_key peer;
	__u32 path_row; /* the peer's row in the map of bpf/path_rtt.h */
};

struct rtt_stats {
	__u64 count;
	__u64 sum_us;
	__u64 min_us;
	__u64 max_us;
	__u64 last_us;
	/* Element i counts the round trips in [2^i, 2^(i+1)) us. Element 0
	 * counts all below 2 us. */
	__u64 log2_us[PROBE_BUCKETS];
};

_Static_assert(sizeof(struct endpoint_key) == 20, "as bpftool shows it");
_Static_assert(sizeof(struct endpoint) == 40, "no padding");
_Static_assert(sizeof(struct rtt_stats) == 40 + 8 * PROBE_BUCKETS, "likewise");

#endif
