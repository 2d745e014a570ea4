/* Measures the stalls of an event loop: the time between two polls, during
 * which all its descriptors wait. */
#ifndef RAFTFS_COMMON_OS_STALL_H
#define RAFTFS_COMMON_OS_STALL_H

#include <ev.h>
#include <stdint.h>

/* A stall of the event loop counts as long above this time, because it may
 * delay a heartbeat or the renewal of a lease. */
#define STALL_LONG_NS INT64_C(50000000)

struct stall {
	int64_t max_ns;	     /* the longest stall since stall_start() */
	uint64_t long_count; /* number of stalls over STALL_LONG_NS */

	/* Private. */
	struct ev_check awake;
	struct ev_prepare asleep;
	int64_t awake_raw_ns;
};

/* Starts measuring; call it before the loop's other watchers are started. This
 * module's two watchers run first after the loop wakes, and last before the
 * loop sleeps. */
void stall_start(struct stall *stall, struct ev_loop *loop);
void stall_stop(struct stall *stall, struct ev_loop *loop);

#endif
