/* How directories become part of a hold (delegations.h).
 *
 * A HOLD takes one directory with its files. With the trait HOLD_TREE it also
 * takes directories "ahead", which a program that walks the tree will probably
 * visit next (H15): first those below the directory, then those below its
 * parent, and so on upwards. It skips each directory that it cannot take at
 * once. The answer does not list the directories that were taken, so the holder
 * asks with a read when it reaches one (hold_dirs_has()).
 *
 * With HOLD_WALK, a command that must wait for a lease also recalls the leases
 * of the directories ahead. One return of the lease then frees them all for the
 * next attempt.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H

#include "storaged/core/apply.h"

/* Limits of the directories that one HOLD takes ahead. */
#define HOLD_DIRS_AHEAD_NAMES 2048u
#define HOLD_DIRS_AHEAD_DEPTH 64u

/* Applies COMMAND_HOLD; see command.h. */
enum rfs_err hold_dirs_take(struct apply *a);

/* Returns true if the hold includes this directory and all its files, as after
 * a HOLD of the directory. Always returns false for a directory with more than
 * DELEGATIONS_NAMES_MAX names. */
RFS_MUST_USE bool hold_dirs_has(struct kv *kv, uint64_t hold,
				const struct inode *dir);

/* The hold, session and log index that a holder sends with its read. */
struct hold_reader {
	uint64_t session;
	uint64_t hold;
	uint64_t known_index;
};

/* Returns true if this state may answer a holder's read without a read barrier
 * (H16). The state must have applied reader->known_index, and the hold must
 * include every inode that the answer shows. */
struct conflicts_query;
RFS_MUST_USE bool hold_dirs_cover(struct kv *kv,
				  const struct hold_reader *reader,
				  const struct conflicts_query *query);

/* Checks that a remote client's user may hold the directory. The user must be
 * able to read and search it, and must own it or be able to write it (X7).
 * Otherwise returns ACCESS. */
RFS_MUST_USE enum rfs_err hold_dirs_permit(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *dir);

#endif
