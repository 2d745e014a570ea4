/* Decides when a leader may end client sessions that were not renewed in time.
 * Pure.
 *
 * Nobody can renew a session while there is no leader, or while all nodes are
 * paused. Time goes on meanwhile, so afterwards every session looks expired.
 * Live clients renew as soon as they are served. So a new leader, or a leader
 * that was itself paused, first gives them a grace period.
 */
#ifndef RAFTFS_STORAGED_TIME_GRACE_H
#define RAFTFS_STORAGED_TIME_GRACE_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

/* A longer gap between two calls of grace_tick() means that this process was
 * paused. */
#define GRACE_GAP_NS (3 * NS_PER_SEC)

/* A zeroed struct is the initial state. */
struct grace {
	int64_t seen_raw_ns; /* time of the last grace_tick() */
	/* Raw time since which this node has led without being paused; 0 if it
	 * does not lead. */
	int64_t since_raw_ns;
};

/* To be called every second. */
void grace_tick(struct grace *grace, bool leads, int64_t raw_ns);

/* Returns true if this node has led without a pause for long enough to end an
 * expired session. life_ns is that session's own timeout, and timeout_ns is the
 * setting storage.session_timeout. The required time is never more than half of
 * timeout_ns. */
bool grace_is_over(const struct grace *grace, int64_t life_ns,
		   int64_t timeout_ns);

/* Returns the timeout of a new session: how long it lasts without a message
 * from its client. wanted_ms is the client's wish, or 0 for none. The client
 * can only ask for less than timeout_ns, because a silent session delays other
 * clients. */
int64_t grace_life_ns(uint64_t wanted_ms, int64_t timeout_ns);

#endif
