/* Implements the option time_sync.clockbound_cluster. Each node announces
 * limits within which its clock will stay, a pledge (core/pledge.h). This file
 * renews this node's pledge, and exchanges pledges with the other nodes. */
#ifndef RAFTFS_TIMESYNCD_PEERS_PLEDGING_H
#define RAFTFS_TIMESYNCD_PEERS_PLEDGING_H

#include <ev.h>

#include "timesyncd/core/aim.h"
#include "timesyncd/core/pledge.h"
#include "timesyncd/peers/peers.h"

/* The pointers are borrowed while the loop runs. */
struct pledging_host {
	void *ctx;
	/* Returns the cluster's internal clock. It is DISRUPTED right after a
	 * suspend, even before the clock core has noticed that suspend. */
	const struct timesync_clock *(*clock)(void *ctx);
	const struct timesync *timeline;
	const struct aim *aim;
	struct peers *peers;
};

/* The state of this node's pledges, the announced limits of its clock
 * (core/pledge.h). A zeroed struct means that the node makes no pledges. */
struct pledging {
	struct pledging_host host;
	struct pledges pledges;
	uint32_t disruptions;
	ev_timer round;
};

void pledging_start(struct pledging *pledging, struct ev_loop *loop,
		    const struct pledging_host *host);

/* Each node announces limits for its clock, a pledge. Returns a clock whose
 * interval covers the limits of a majority of the nodes (pledge_clock()). The
 * result is DISRUPTED while the cluster's internal clock is disrupted, and
 * UNSYNCED while this node makes no pledges. */
struct timesync_clock pledging_clock(struct pledging *pledging, int64_t raw_ns);

#endif
