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

/* To be called every second. */
void grace_tick(struct grace *grace, bool leads, int64_t raw_ns);

/* Has this node led, and run, long enough to end a session with this life?
 * timeout_ns is storage.session_timeout. It never needs more than half of that.
 */
bool grace_is_over(const struct grace *grace, int64_t life_ns,
		   int64_t timeout_ns);

/* The life of a new session. A client can only shorten it, because a silent
 * session delays other clients. wanted_ms 0: it has no wish. */
int64_t grace_life_ns(uint64_t wanted_ms, int64_t timeout_ns);

#endif
