/* Types that the BPF probe rtt_sync shares with its readers. Nodes exchange
 * datagrams to synchronize their clocks. The probe measures the round trips of
 * these exchanges, from kernel to kernel. */
#ifndef RAFTFS_BPF_RTT_SYNC_H
#define RAFTFS_BPF_RTT_SYNC_H

#include "bpf/probe.h"

#define SYNC_BUCKETS 32

/* Constants and header of a clock synchronization datagram, on a little-endian
 * machine. They repeat the layout of proto/timepacket.h;
 * tests/unit/bpf/rtt_sync_test.c compares the two. */
#define SYNC_PACKET_BYTES   256
#define SYNC_PACKET_BODY_AT 72
#define SYNC_PACKET_MAGIC   0x52465354u
#define SYNC_PACKET_VERSION 1
#define SYNC_PACKET_REQUEST 3
#define SYNC_PACKET_REPLY   4

struct sync_packet {
	__u32 magic;
	__u8 version;
	__u8 kind;
	__u16 body_bytes;
	__u32 from;
	__u32 to;
	__u8 boots[32];
	__u64 counter;
	__u64 nonce;
};

/* Statistics of the clock exchanges with one peer. The rtt_ fields describe the
 * requests that this node sent. The residence_ fields describe the requests
 * that this node served: how long each stayed on this host (interrupt,
 * scheduling and daemon). */
struct sync_stats {
	__u64 requests;
	/* The number of replies whose round trip was measured. A reply is
	 * counted only when the next reply arrives, because that one says when
	 * the peer's kernel sent the earlier one. */
	__u64 replies;
	__u64 rtt_sum_ns;
	__u64 rtt_min_ns;
	__u64 rtt_max_ns;
	__u64 rtt_last_ns;
	__u64 served;
	__u64 residence_sum_ns;
	__u64 residence_max_ns;
	__u64 residence_last_ns;
	/* Element i counts the round trips in [2^i, 2^(i+1)) ns. */
	__u64 rtt_log2_ns[SYNC_BUCKETS];
};

/* The key of a request whose reply the probe has not seen yet. */
struct pending_key {
	__u64 nonce;
	__u32 peer;	/* the peer's node id */
	__u32 incoming; /* 1 if the peer sent the request, 0 if this node did */
};

_Static_assert(sizeof(struct sync_stats) == 80 + 8 * SYNC_BUCKETS,
	       "as bpftool shows it");
_Static_assert(sizeof(struct pending_key) == 16, "no padding");

#endif
