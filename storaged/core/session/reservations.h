/* Quotas under holds (delegations.h); rules H10 and H11 of MOUNT.md.
 *
 * A holder answers a change before the cluster has it, so no quota may refuse
 * the change later. The holder therefore reserves room first (RESERVE), and
 * pays for each change from it (record/reservation.h). Other commands can use
 * only the room that is neither used nor reserved. A reservation ends with its
 * hold. The parts of a lapsed hold overdraw the quota if they must
 * (record/overdraft.h).
 *
 * A reservation never causes DQUOT. A command that lacks room waits
 * (MACHINE_WAIT_ROOM) and recalls every hold with a reservation in that quota.
 * A holder also takes an empty reservation before it frees room, so that such a
 * command recalls it as well. A holder that gets no reservation leaves the
 * change to the cluster, which decides by the exact usage.
 *
 * No quota is set, changed or cleared while there is a hold, and no hold begins
 * while a quota is being counted. So the limits, and the quota of each held
 * directory, stay as the holder knows them (hold_terms.h).
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_RESERVATIONS_H
#define RAFTFS_STORAGED_CORE_SESSION_RESERVATIONS_H

#include "storaged/core/record/reservation.h"

/* One RESERVE gets half of the free room up to these limits, or more if the
 * holder needs more at once. */
#define RESERVATIONS_STEP_FILES 4096u
#define RESERVATIONS_STEP_BYTES (UINT64_C(32) << 20)

#define RESERVATIONS_MAX 256u /* the most reservations of one hold */

/* A quota grants no reservation for this long after a command has waited for
 * its reservations. Otherwise holders could starve that command. */
#define RESERVATIONS_PAUSE_NS INT64_C(1000000000)

/* The result's value of a RESERVE has the granted bytes in its low
 * RESERVATIONS_BYTES_BITS bits, and the granted files above them. A field of
 * all ones means that the quota does not limit that resource, or does not
 * exist. */
#define RESERVATIONS_BYTES_BITS 48
#define RESERVATIONS_ANY_BYTES	((UINT64_C(1) << RESERVATIONS_BYTES_BITS) - 1)
#define RESERVATIONS_ANY_FILES	(UINT64_MAX >> RESERVATIONS_BYTES_BITS)

/* The result's value when a HOLD with HOLD_RESERVING is refused with NOTSUP.
 * These numbers must not change. */
enum reservations_obstacle {
	RESERVATIONS_OTHER = 0,
	RESERVATIONS_TOO_MANY_NAMES = 1,
	RESERVATIONS_COUNTING = 2,
	RESERVATIONS_FOREIGN_FILE = 3, /* a file counts for another quota */
};

/* Returns OK if a HOLD with HOLD_RESERVING may take its directory.
 * Otherwise returns NOTSUP, with the obstacle as the result's value. */
RFS_MUST_USE enum rfs_err reservations_admit_hold(struct apply *a);

/* Returns true if one of the DELEGATIONS_NAMES_MAX names after the cookie is a
 * file that counts for another quota than dir. A holder assumes that each file
 * has the quota of its directory. That is wrong for a file that had names
 * inside and outside a quota when the quota was set. */
RFS_MUST_USE bool reservations_has_foreign_file(struct kv *kv,
						const struct inode *dir,
						uint64_t cookie);

/* COMMAND_RESERVE: see command.h. */
enum rfs_err reservations_make(struct apply *a);

/* Runs a->command, which is a part of a batch. If the hold's reservations cover
 * the room that it needs, it uses that room and no quota refuses it. */
enum rfs_err reservations_run_part(struct apply *a, uint64_t hold);

/* Returns HELD if the command would move an inode that its own session holds to
 * another quota, and recalls that hold. The holder would not know the new
 * quota. */
RFS_MUST_USE enum rfs_err reservations_admit_move(struct apply *a);

/* Recalls the holds with reservations in the quotas a->awaited_quota and
 * a->awaited_uid, for whose room the command waits. */
void reservations_recall(struct apply *a);

#endif
