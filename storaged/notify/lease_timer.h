/* Breaks the leases of mounts that do not answer a recall (rule K6,
 * MOUNT.md).
 *
 * Every node counts LEASES_BREAK_NS on its raw clock from the moment when it
 * has applied a recall, so a new leader need not begin again. The leader
 * proposes the break. Log time will not do, because a stamp precedes its
 * commit.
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

/* NULL: out of memory. */
struct lease_timer *lease_timer_new(const struct lease_timer_deps *deps);
void lease_timer_free(
	struct lease_timer *timer); /* after submit; may be NULL */

/* The state may have a recall: one was applied, or came with a checkpoint. */
void lease_timer_wake(struct lease_timer *timer);

#endif
