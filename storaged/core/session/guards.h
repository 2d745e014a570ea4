/* Protects the unsent changes of a mount that has lost a directory delegation,
 * by making other sessions wait. Also records who waits (rules H20 to H22 and
 * H25, MOUNT.md).
 *
 * A delegation "lapses" when the cluster takes it away by force. The mount may
 * still send its changes in "late batches". With HOLD_GUARDING, the lapsed
 * delegation "guards" its inodes: another session's command that would make the
 * late batches fail gets HELD, and another session's read waits. This lasts as
 * long as the guardian exists. The guardian is the session that took the
 * delegation, or that has sent the last late batch.
 *
 * No other session gets a delegation of a guarded inode. A late batch begins to
 * guard only where no other delegation does. So a guardian never waits for
 * another guard, and the waits form no cycle.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_GUARDS_H
#define RAFTFS_STORAGED_CORE_SESSION_GUARDS_H

#include "storaged/core/session/lapsed.h"

/* A waiting session counts as having given up if it does not repeat its command
 * for this long, by log time. */
#define GUARDS_WAITER_SILENCE_NS (5 * NS_PER_SEC)
/* The most inodes that are recorded for one waiting session and one
 * delegation. */
#define GUARDS_WAITS_MAX 16u

/* Returns HELD if a->command must wait for another session's unsent changes
 * under a broken delegation. That is so if it would change an inode which that
 * delegation guards, or move a directory above such an inode. */
RFS_MUST_USE enum rfs_err guards_admit(struct apply *a);

/* Decides whether a batch of changes may run although its delegation, `late`,
 * was broken. A broken delegation may "guard" its inodes, so that other
 * sessions' changes wait. Returns HELD if `late` does not guard, and overlaps
 * another delegation that does. A directory above that other delegation counts
 * as an overlap. */
RFS_MUST_USE enum rfs_err guards_admit_late(struct apply *a,
					    const struct lapsed *late);

/* Returns true if changes to an inode number in the range *run must wait for a
 * broken delegation of a session other than `session`. */
RFS_MUST_USE bool guards_in_way(struct kv *kv, uint64_t session,
				const struct hold_run *run);

/* Like guards_in_way() for one inode, and sets *guard to that delegation. */
RFS_MUST_USE bool guards_of_inode(struct kv *kv, uint64_t session, uint64_t ino,
				  struct lapsed *guard);

/* Sets *run to the first range of inode numbers that ends at or after `from`,
 * and is guarded for a session other than `session`. Returns false if there is
 * none. */
RFS_MUST_USE bool guards_next_run(struct kv *kv, uint64_t session,
				  uint64_t from, struct hold_run *run);

/* Returns the number of the first broken delegation that delays other sessions'
 * changes on behalf of this session, or 0 if there is none. */
RFS_MUST_USE uint64_t guards_find(struct kv *kv, uint64_t session);

/* Applies COMMAND_ADMIT_REMOVALS, which is sent when the cluster is full. From
 * then on, removals do not wait for the delegations that are broken at present
 * (H22). */
enum rfs_err guards_admit_removals(struct apply *a);

struct guards_waiter {
	uint64_t session;
	/* Index of the session's next recorded wait, for guards_next_waiter().
	 */
	uint32_t next_item;
	uint64_t ino;
	int64_t since_ts_ns;
	int64_t tried_ts_ns;
};

/* Records that a->command waits at inode `ino` for the delegation `hold` of the
 * session `holder`. That delegation may be intact or broken. */
void guards_note_waiter(struct apply *a, uint64_t hold, uint64_t holder,
			uint64_t ino);

/* Replaces *waiter with the next session that still waits for the delegation
 * `hold`; start with session 0. Returns false at the end. A session appears
 * once for each inode that it waits for. */
RFS_MUST_USE bool guards_next_waiter(struct kv *kv, uint64_t hold,
				     int64_t now_ts_ns,
				     struct guards_waiter *waiter);

#endif
