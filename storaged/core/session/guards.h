/* Makes changes of other sessions wait for a lapsed delegation (rules H20 to
 * H22, MOUNT.md), and records who waits.
 *
 * A delegation from HOLD_GUARDING lapses like any other, so readers go on. It
 * then guards its inodes while its guardian lives: the session that got it, or
 * that has sent the last late batch. A command that would spoil it is HELD.
 *
 * No session takes a guarded inode, and a late batch begins to guard only where
 * no other delegation does. So a guardian never waits for another guard, and
 * the waits form no cycle.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_GUARDS_H
#define RAFTFS_STORAGED_CORE_SESSION_GUARDS_H

#include "storaged/core/session/lapsed.h"

/* A waiter that does not try again for so long, by log time, has given up. */
#define GUARDS_WAITER_SILENCE_NS (5 * NS_PER_SEC)
/* So many inodes are recorded for one session and one delegation. */
#define GUARDS_WAITS_MAX 16u

/* HELD: a->command would spoil a delegation that another session guards. */
RFS_MUST_USE enum rfs_err guards_admit(struct apply *a);

/* For a late batch. HELD: its delegation does not guard, and has an inode of
 * one that does, or a directory above. */
RFS_MUST_USE enum rfs_err guards_admit_late(struct apply *a,
					    const struct lapsed *late);

/* Does another session guard any of these numbers? */
RFS_MUST_USE bool guards_in_way(struct kv *kv, uint64_t session,
				const struct hold_run *run);

/* The first delegation that the session guards; 0: none. */
RFS_MUST_USE uint64_t guards_find(struct kv *kv, uint64_t session);

/* COMMAND_ADMIT_REMOVALS. */
enum rfs_err guards_admit_removals(struct apply *a);

struct guards_waiter {
	uint64_t session;
	uint32_t next_item; /* for guards_next_waiter() */
	uint64_t ino;
	int64_t since_ts_ns;
	int64_t tried_ts_ns;
};

/* a->command waits for `holder`, whose delegation need not have lapsed. */
void guards_note_waiter(struct apply *a, uint64_t hold, uint64_t holder,
			uint64_t ino);

/* The waiter after *waiter that has not given up; start with session 0. A
 * session appears once for each inode. */
RFS_MUST_USE bool guards_next_waiter(struct kv *kv, uint64_t hold,
				     int64_t now_ts_ns,
				     struct guards_waiter *waiter);

#endif
