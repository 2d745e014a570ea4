/* The polling rule: how often the time master and the other peers are asked.
 *
 * The bound comes from one peer, the master: the leader, or the guide that
 * stands in for it (publication.h). The others only confirm it. So a tight
 * bound costs fast exchanges with one peer, however many there are.
 *
 *	others  as target_bound needs; PACE_WITNESS_NS apart where it needs less
 *	        even on a path without queues
 *	master  as the tighter of target_bound and, while the node is busy,
 *	        busy_bound needs, at least SCHEDULE_GAP_NS apart
 *
 * sync_interval limits both. The master is polled fast when its interval is
 * less than half of the others'. Its answers then come with a follow-up. An
 * external reference is never polled fast: it is somebody else's server.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PACE_H
#define RAFTFS_TIMESYNCD_CORE_PACE_H

#include "timesyncd/core/state.h"

#define PACE_WITNESS_NS (500 * NS_PER_MS)
/* A reference clock costs no packet, and is precise enough to show wander. */
#define PACE_REFCLOCK_NS NS_PER_SEC

/* After a publication that rests on guide (NULL: the intervals stay). Sets
 * t->steady_ns and t->pace, and moves the next request to a fast master. */
void pace_set(struct timesync *t, const struct peer *guide);

/* Between two rounds with this peer. */
int64_t pace_interval_ns(const struct timesync *t, const struct peer *peer);

#endif
