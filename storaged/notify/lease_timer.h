/* Breaks the leases of mounts that do not answer a recall (rule K6, MOUNT.md).
 *
 * Every node counts LEASES_BREAK_NS on its raw clock from the moment when it
 * has applied a recall, so a new leader need not begin again. The leader
 * proposes the break. Log time cannot be used for this, because an entry gets
 * its stamp before it is committed.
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

/* Call it when the state may have a new recall: a recall was applied, or came
 * with a checkpoint. */
void lease_timer_wake(struct lease_timer *timer);

#endif
