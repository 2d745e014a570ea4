/* Ends a mount's lease on cached inodes by force, if the mount was asked to
 * return the lease and does not answer (rule K6, MOUNT.md).
 *
 * The request to return the lease is a log entry, the recall. Every node counts
 * LEASES_BREAK_NS on its raw clock from when it has applied the recall, so a
 * new leader need not begin again. When the time is over, the leader proposes
 * to break the lease. The timestamps in the log cannot be used for this,
 * because an entry gets its timestamp before it is committed.
 */
#ifndef RAFTFS_STORAGED_NOTIFY_LEASE_TIMER_H
#define RAFTFS_STORAGED_NOTIFY_LEASE_TIMER_H

#include "storaged/counters.h"
#include "storaged/runtime.h"

struct lease_timer;

struct lease_timer_deps {
	const struct runtime *rt;
	struct state *state;
	struct submit *submit;
	struct counters *counters;
};

/* Returns NULL if out of memory. */
struct lease_timer *lease_timer_new(const struct lease_timer_deps *deps);
void lease_timer_free(
	struct lease_timer *timer); /* after submit_stop(); may be NULL */

/* Call it when the state may have a new recall, that is, a request to a mount
 * to return its lease. A recall comes in an applied entry or in a restored
 * checkpoint. */
void lease_timer_wake(struct lease_timer *timer);

#endif
