/* Makes changes of other sessions wait for a lapsed delegation (rules H20 to
 * H22, MOUNT.md), and records who waits.
 *
 * A delegation with HOLD_GUARDING lapses like any other, so readers go on. It
 * then guards its inodes as long as its guardian exists. The guardian is the
 * session that took the delegation, or that has sent the last late batch.
 * Another session's command that would make the late batches fail gets HELD.
 *
 * No other session gets a delegation of a guarded inode, and a late batch
 * begins to guard only where no other delegation does. So a guardian never
 * waits for another guard, and the waits form no cycle.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_GUARDS_H
#define RAFTFS_STORAGED_CORE_SESSION_GUARDS_H

#include "storaged/core/session/lapsed.h"

/* A waiter has given up if it does not try again for this long, by log time. */
#define GUARDS_WAITER_SILENCE_NS (5 * NS_PER_SEC)
/* The most inodes that are recorded for one waiting session and one
 * delegation. */
#define GUARDS_WAITS_MAX 16u

/* Returns HELD if a->command would change an inode that another session guards,
 * or move a directory above it. */
RFS_MUST_USE enum rfs_err guards_admit(struct apply *a);

/* Decides whether a late batch of the delegation `late` may run. Returns HELD
 * if `late` does not guard, and includes an inode of a guarding delegation or a
 * directory above that one. */
RFS_MUST_USE enum rfs_err guards_admit_late(struct apply *a,
					    const struct lapsed *late);

/* Returns true if a session other than `session` guards an inode number of the
 * run. */
RFS_MUST_USE bool guards_in_way(struct kv *kv, uint64_t session,
				const struct hold_run *run);

/* Returns the number of the first delegation that the session guards, or 0 if
 * it guards none. */
RFS_MUST_USE uint64_t guards_find(struct kv *kv, uint64_t session);

/* Applies COMMAND_ADMIT_REMOVALS: on a full cluster, removals pass the guards
 * (H22). */
enum rfs_err guards_admit_removals(struct apply *a);

struct guards_waiter {
	uint64_t session;
	uint32_t next_item; /* for guards_next_waiter() */
	uint64_t ino;
	int64_t since_ts_ns;
	int64_t tried_ts_ns;
};

/* Records that a->command waits for the session `holder`. The delegation need
 * not have lapsed. */
void guards_note_waiter(struct apply *a, uint64_t hold, uint64_t holder,
			uint64_t ino);

/* Replaces *waiter with the next waiter that has not given up; start with
 * session 0. Returns false at the end. A session appears once for each inode
 * that it waits for. */
RFS_MUST_USE bool guards_next_waiter(struct kv *kv, uint64_t hold,
				     int64_t now_ts_ns,
				     struct guards_waiter *waiter);

#endif
