/* Tells whether another program keeps the host's clock too.
 *
 * A change of the kernel's rate is a sign at once. A step may also be an
 * administrator's, so only a repeated one is a sign. A step towards the
 * daemon's aim never is: that is the daemon's own step, or a repair. Nor
 * are steps that the cluster's time then follows.
 */
#ifndef RAFTFS_TIMESYNCD_CORE_RIVAL_H
#define RAFTFS_TIMESYNCD_CORE_RIVAL_H

#include <stdbool.h>
#include <stdint.h>

/* All zero at first. The times are raw; 0 means never. */
struct rival {
	int64_t seen_ns;	  /* the last sign */
	int64_t until_ns;	  /* the rival counts as gone then */
	int64_t steered_until_ns; /* the same, without its steps */
	int64_t stepped_ns;	  /* the last step away from the aim */
};

/* Somebody changed the kernel's frequency, tick or loop. True: a rival has
 * appeared just now. */
bool rival_steered(struct rival *rival, int64_t raw_ns);

/* The clock was stepped by by_ns, and is now ahead_ns ahead of its aim. True: a
 * rival has appeared just now. */
bool rival_stepped(struct rival *rival, int64_t raw_ns, int64_t by_ns,
		   int64_t ahead_ns);

/* The cluster's date has moved by an order: the steps so far are no signs. */
void rival_forget_steps(struct rival *rival);

bool rival_is_active(const struct rival *rival, int64_t raw_ns);

#endif
