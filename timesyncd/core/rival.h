/* Detects a rival: another program that also keeps the host's clock.
 *
 * A change of the kernel's rate is a sign of a rival at once. A step may also
 * come from an administrator, so only a repeated step is a sign. A step towards
 * the time that this daemon follows (its aim) is never a sign: that is the
 * daemon's own step, or a repair. Steps that the cluster's time then follows
 * are no signs either.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_RIVAL_H
#define RAFTFS_TIMESYNCD_CORE_RIVAL_H

#include <stdbool.h>
#include <stdint.h>

/* The signs of a rival: another program that adjusts the host's clock. All zero
 * at first. The times are raw; 0 means never. */
struct rival {
	int64_t seen_ns;  /* the last sign of a rival */
	int64_t until_ns; /* when the rival counts as gone */
	/* Like until_ns, but it ignores steps of the clock. Only the other
	 * program's changes of the clock's rate extend it. */
	int64_t steered_until_ns;
	/* When the clock was last stepped away from the time that we follow. */
	int64_t stepped_ns;
};

/* Call when somebody has changed the kernel's frequency, tick or PLL. Returns
 * true if this newly shows that another time daemon (a rival) runs. */
bool rival_steered(struct rival *rival, int64_t raw_ns);

/* Call when the clock was stepped by by_ns, and is now ahead_ns ahead of the
 * time that we follow. Returns true if this newly shows that another time
 * daemon runs. */
bool rival_stepped(struct rival *rival, int64_t raw_ns, int64_t by_ns,
		   int64_t ahead_ns);

/* Forgets the steps of the host's clock so far, so that they no longer suggest
 * another time daemon. Call it when the cluster's time has jumped and all hosts
 * must step their clocks to follow it (standing.h). */
void rival_forget_steps(struct rival *rival);

bool rival_is_active(const struct rival *rival, int64_t raw_ns);

#endif
