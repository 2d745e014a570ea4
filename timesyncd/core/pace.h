/* Decides how often the time master and the other peers are asked.
 *
 * The bound comes from one peer, the time master. That is the leader, or the
 * peer that replaces it as the guide (publication.h). The other peers only
 * confirm the bound. So a tight bound needs fast exchanges with only one peer,
 * however many peers there are.
 *
 *  - The other peers are asked as often as target_bound needs. They are asked
 *    only every PACE_WITNESS_NS if target_bound would need a shorter interval
 *    even on a path without queues.
 *  - The master is asked as often as target_bound needs, or busy_bound if the
 *    node is busy and that is tighter. Requests are at least SCHEDULE_GAP_NS
 *    apart.
 *
 * No interval is longer than sync_interval. The master is "polled fast" when
 * its interval is less than half of the others' interval. Its answers then come
 * with a follow-up packet. An external reference is never polled fast, because
 * it is somebody else's server.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_PACE_H
#define RAFTFS_TIMESYNCD_CORE_PACE_H

#include "timesyncd/core/state.h"

#define PACE_WITNESS_NS (500 * NS_PER_MS)
/* The polling interval for a reference clock. A reading costs no packet, and is
 * precise enough to show small changes of our clock's rate. */
#define PACE_REFCLOCK_NS NS_PER_SEC

/* Recomputes the polling intervals t->steady_ns and t->pace. Call it after the
 * clock was published. `guide` is the peer that the clock follows; if it is
 * NULL, nothing happens. If that peer needs fast polling, its next request is
 * rescheduled. */
void pace_set(struct timesync *t, const struct peer *guide);

/* Returns the time between two polls of this peer. */
int64_t pace_interval_ns(const struct timesync *t, const struct peer *peer);

#endif
