/* When may a leader end sessions that were not renewed in time? Pure.
 *
 * Nobody can renew a session while there is no leader, or while all nodes stand
 * still. Time goes on meanwhile, so afterwards every session looks expired. The
 * clients that live renew as soon as they are served: a new leader, and one
 * that was stopped itself, gives them time for that first.
 */
#ifndef RAFTFS_STORAGED_TIME_GRACE_H
#define RAFTFS_STORAGED_TIME_GRACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A longer gap between two calls means that this process was stopped. */
#define GRACE_GAP_NS (3 * NS_PER_SEC)

/* Zero-initialised: nothing is known yet. */
struct grace {
	int64_t seen_raw_ns;  /* the last call */
	int64_t since_raw_ns; /* leading without a gap; 0: not leading */
};

/* To be called every second. True: this node has led, and run, for needed_ns.
 */
bool grace_is_over(struct grace *grace, bool leads, int64_t raw_ns,
		   int64_t needed_ns);

#endif
