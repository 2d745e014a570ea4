/* When may a leader end sessions that were not renewed in time? Pure.
 *
 * Nobody can renew a session while there is no leader, or while all nodes stand
 * still. Time goes on meanwhile, so afterwards every session looks expired.
 * Live clients renew as soon as they are served. A new leader, or a leader that
 * was itself stopped, first gives them time for that.
 */
#ifndef RAFTFS_STORAGED_TIME_GRACE_H
#define RAFTFS_STORAGED_TIME_GRACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A longer gap between two calls means that this process was stopped. */
#define GRACE_GAP_NS (3 * NS_PER_SEC)

/* A zeroed struct is the initial state. */
struct grace {
	int64_t seen_raw_ns; /* time of the last grace_tick() */
	/* Since when this node has led without a gap; 0 if it does not lead. */
	int64_t since_raw_ns;
};

/* To be called every second. */
void grace_tick(struct grace *grace, bool leads, int64_t raw_ns);

/* Has this node led, and run, long enough to end a session with this life?
 * timeout_ns is storage.session_timeout. The wait is never longer than half of
 * timeout_ns. */
bool grace_is_over(const struct grace *grace, int64_t life_ns,
		   int64_t timeout_ns);

/* The life of a new session. A client can only shorten it, because a silent
 * session delays other clients. wanted_ms is 0 if the client has no wish. */
int64_t grace_life_ns(uint64_t wanted_ms, int64_t timeout_ns);

#endif
