/* Keeps quotas exact under directory delegations (delegations.h; rules H10 and
 * H11 of MOUNT.md).
 *
 * The mount that has a delegation, the holder, reports a change as done before
 * the cluster has it. So no quota may refuse the change later. The holder
 * therefore reserves room first (COMMAND_RESERVE), and subtracts each change
 * from that room (record/reservation.h). Other commands can use only the room
 * that is neither used nor reserved. A reservation ends with its delegation.
 * Changes that arrive after the delegation was broken may exceed the quota
 * (record/overdraft.h).
 *
 * A reservation never causes DQUOT. A command that lacks room waits
 * (MACHINE_WAIT_ROOM) and recalls every delegation with a reservation in that
 * quota. A holder also takes a reservation of size 0 before it frees room, so
 * that such a command recalls it as well. A holder that gets no reservation
 * sends the change as an ordinary command, and the cluster decides by the exact
 * usage.
 *
 * No quota is set, changed or cleared while there is a delegation. No
 * delegation begins while existing files are being counted for a quota. So the
 * limits, and the quota of each delegated directory, stay as the holder knows
 * them (hold_terms.h).
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_RESERVATIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_RESERVATIONS_H

#include "storaged/core/record/reservation.h"

/* One COMMAND_RESERVE gets half of the quota's free room, up to these limits.
 * It gets more if the mount needs more at once. */
#define RESERVATIONS_STEP_FILES 4096u
#define RESERVATIONS_STEP_BYTES (UINT64_C(32) << 20)

/* The most quotas in which one delegation can reserve room. */
#define RESERVATIONS_MAX 256u

/* After a command has had to wait for reserved room in a quota, that quota
 * grants no new reservation for this long. Otherwise mounts with delegations
 * could starve that command. */
#define RESERVATIONS_PAUSE_NS INT64_C(1000000000)

/* The result's value of a RESERVE has the granted bytes in its low
 * RESERVATIONS_BYTES_BITS bits, and the granted files above them. A field of
 * all ones means that the quota does not limit that resource, or does not
 * exist. */
#define RESERVATIONS_BYTES_BITS 48
#define RESERVATIONS_ANY_BYTES	((UINT64_C(1) << RESERVATIONS_BYTES_BITS) - 1)
#define RESERVATIONS_ANY_FILES	(UINT64_MAX >> RESERVATIONS_BYTES_BITS)

/* Why a directory cannot be delegated: the result's value when a COMMAND_HOLD
 * with HOLD_RESERVING gets NOTSUP. These numbers must not change. */
enum reservations_obstacle {
	RESERVATIONS_OTHER = 0,
	RESERVATIONS_TOO_MANY_NAMES = 1,
	RESERVATIONS_COUNTING = 2,
	/* A file counts for another quota than its directory does. */
	RESERVATIONS_FOREIGN_FILE = 3,
};

/* Returns OK if a COMMAND_HOLD with HOLD_RESERVING may get a delegation of its
 * directory. Otherwise returns NOTSUP, with an enum reservations_obstacle as
 * the result's value. */
RFS_MUST_USE enum rfs_err reservations_admit_hold(struct apply *a);

/* Returns true if `dir` contains a file that counts for another quota than
 * `dir` does. It examines only the next DELEGATIONS_NAMES_MAX names after the
 * readdir cookie.
 *
 * A mount with a delegation assumes that each file has the quota of its
 * directory. That is wrong for a file that had hard links both inside and
 * outside a quota when the quota was set.
 */
RFS_MUST_USE bool reservations_has_foreign_file(struct kv *kv,
						const struct inode *dir,
						uint64_t cookie);

/* Applies COMMAND_RESERVE: sets room in one quota aside for a delegation
 * (command.h). */
enum rfs_err reservations_make(struct apply *a);

/* Runs a->command, one change in a batch under the delegation `hold`. If the
 * delegation has reserved enough room, the change uses that room and no quota
 * refuses it. */
enum rfs_err reservations_run_part(struct apply *a, uint64_t hold);

/* If the command would move an inode that is delegated to its own session into
 * another quota, recalls that delegation and returns HELD. Otherwise the mount
 * would not know the inode's new quota. */
RFS_MUST_USE enum rfs_err reservations_admit_move(struct apply *a);

/* The command waits for room in the quotas a->awaited_quota and a->awaited_uid.
 * Recalls the delegations that have reserved room there. */
void reservations_recall(struct apply *a);

/* Returns true while existing files are still being added to some quota's
 * usage. No delegation is granted then, because that counting raises the usage
 * without checking the limit, and moves inodes to other quotas. */
RFS_MUST_USE bool reservations_are_counting(const struct apply *a);

#endif
