/* The minimum TCP round-trip time to each peer, in a BPF map that can be mapped
 * into memory. The probe rtt_tcp writes the map, and raftfs-timesyncd reads it
 * without a system call. */
#ifndef RAFTFS_BPF_PATH_RTT_H
#define RAFTFS_BPF_PATH_RTT_H

#include "bpf/probe.h"

#define PATH_RTT_MAP  "path_rtt"
#define PATH_RTT_ROWS (2 * PROBE_PEERS_MAX)

/* One row of the map; there is a row for each daemon and peer. The minimum
 * round trip is that of the current connection, over the kernel's window
 * (net.ipv4.tcp_min_rtt_wlen, 5 minutes). A reader may see fields of two
 * different updates; each field is valid alone. */
struct path_rtt {
	/* the peer's id in raftfs.conf; 0 if the row is unused */
	__u32 node;
	__u32 reserved; /* zero */
	__u64 least_us; /* minimum round trip; 0 before the first sample */
	__u64 at_ns;	/* CLOCK_BOOTTIME of the last update */
};

_Static_assert(sizeof(struct path_rtt) == 24, "rows of a mapped array");
/* Readers map one page. The map may have fewer than PATH_RTT_ROWS rows; the
 * rest of that page then reads as zero. */
_Static_assert(PATH_RTT_ROWS * sizeof(struct path_rtt) <= 4096, "one page");

#endif
