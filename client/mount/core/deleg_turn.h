/* Decides when the holder of a directory delegation lets other clients read,
 * instead of returning the delegation (H27 of MOUNT.md).
 *
 *	      readers ask            all changes are committed
 *	OWN ---------------> SENDING -------------------------> SHOWN
 *	 ^                                                        |
 *	 +--------------------------------------------------------+
 *	          a change waits, and the readers have had their time
 *
 * The mount makes delegated changes only in the state OWN. It leaves SENDING
 * and SHOWN when the cluster has answered a COMMAND_HOLD_TURN.
 *
 * A turn suits a short look at the work of a busy mount. If readers ask again
 * right after their turn, the next turn is twice as long. After four such
 * turns, the mount returns the delegation.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CORE_DELEG_TURN_H
#define RAFTFS_CLIENT_MOUNT_CORE_DELEG_TURN_H

#include <stdbool.h>
#include <stdint.h>

#include "common/units.h"

#define DELEG_TURN_FIRST_NS (16 * NS_PER_MS)
#define DELEG_TURN_LAST_NS  (128 * NS_PER_MS)
/* A mount that has made no change for this time is not busy. It returns the
 * delegation, so that the readers can take leases. */
#define DELEG_TURN_IDLE_NS (50 * NS_PER_MS)

enum deleg_turn_state {
	DELEG_TURN_OWN = 0,
	DELEG_TURN_SENDING,
	DELEG_TURN_SHOWN,
};

/* Initially all zero. */
struct deleg_turn {
	enum deleg_turn_state state;
	bool is_awaited; /* a change waits for the state OWN */
	/* When the state last became SHOWN or OWN. */
	int64_t since_raw_ns;
	int64_t length_ns; /* the least time of the readers' latest turn */
};

/* Call in the state OWN when readers ask. Returns true, and moves to SENDING,
 * if they get a turn. used_raw_ns is the time of the last delegated change, and
 * commit_cost_ns the duration of a commit. */
bool deleg_turn_grant(struct deleg_turn *turn, int64_t now_ns,
		      int64_t used_raw_ns, int64_t commit_cost_ns);

/* Call when the cluster has accepted a COMMAND_HOLD_TURN. */
void deleg_turn_pass(struct deleg_turn *turn, int64_t now_ns);

/* Returns when the state SHOWN ends. If turn->is_awaited is set by then, the
 * mount takes its turn again. Otherwise it returns the delegation. */
int64_t deleg_turn_end_raw_ns(const struct deleg_turn *turn);

#endif
