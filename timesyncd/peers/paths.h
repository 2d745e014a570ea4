/* TCP's round trips to the other nodes, as a BPF probe reports them
 * (bpf/path_rtt.h). They are read from a mapping, without a system call.
 * Without the probe, no round trip is known. */
#ifndef RAFTFS_TIMESYNCD_PEERS_PATHS_H
#define RAFTFS_TIMESYNCD_PEERS_PATHS_H

#include <stdint.h>

#include "bpf/path_rtt.h"

struct paths {
	/* PATH_RTT_ROWS rows; NULL without the probe */
	const struct path_rtt *rows;
	/* This process's CLOCK_BOOTTIME minus that of the BPF probe. They can
	 * differ, because time namespaces do not apply to the probe. */
	int64_t boot_lead_ns;
};

/* Initialises *paths. It reads /proc, so call it before the sandbox is set up.
 */
void paths_init(struct paths *paths);

/* Maps the probe's table in place of any earlier mapping. `fd` is borrowed. If
 * mapping fails, that is logged and the daemon goes on without the table. */
void paths_take(struct paths *paths, int fd);
void paths_fini(struct paths *paths);

/* Gives the shortest TCP round trip to `node` among the probe's recent
 * measurements (core/guard.h), and the age of that measurement. *rtt_ns is 0 if
 * no round trip is known. */
void paths_least(const struct paths *paths, uint32_t node, int64_t *rtt_ns,
		 int64_t *age_ns);

#endif
