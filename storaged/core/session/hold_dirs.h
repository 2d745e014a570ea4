/* How directories become part of a hold (delegations.h).
 *
 * HOLD and its later forms take one directory with its files. HOLD_TREE also
 * takes directories that a program which walks the tree will probably come to
 * (H15): first those below, then those below the parent, and so on upwards. It
 * passes over each one that it could not take at once, and its answer does not
 * name them. The holder asks by a read when it comes to one: hold_dirs_has().
 *
 * A HOLD_WALK that must wait for a lease also recalls those of the directories
 * ahead. One return then frees them all for its next attempt.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H

#include "storaged/core/apply.h"

/* Limits of the directories that one HOLD_TREE takes ahead. */
#define HOLD_DIRS_AHEAD_NAMES 2048u
#define HOLD_DIRS_AHEAD_DEPTH 64u

/* COMMAND_HOLD, _LEASED, _RESERVING, _LAPSING, _TREE and _WALK: see command.h.
 */
enum rfs_err hold_dirs_take(struct apply *a);

/* Has the hold this directory and all its files, as after a HOLD_TREE of it?
 * False also for one with more than DELEGATIONS_NAMES_MAX names. */
RFS_MUST_USE bool hold_dirs_has(struct kv *kv, uint64_t hold,
				const struct inode *dir);

/* The hold, session and log index that a holder sends with its read. */
struct hold_reader {
	uint64_t session;
	uint64_t hold;
	uint64_t known_index;
};

/* May this state answer without a read barrier (H16)? It must have the reader's
 * commands, and the hold must have every inode that the answer shows. */
struct conflicts_query;
RFS_MUST_USE bool hold_dirs_cover(struct kv *kv,
				  const struct hold_reader *reader,
				  const struct conflicts_query *query);

/* May the user of a remote client keep others out of it (X7)? ACCESS. */
RFS_MUST_USE enum rfs_err hold_dirs_permit(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *dir);

#endif
