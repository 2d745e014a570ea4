/* Adds directories to a directory delegation, also called a "hold"
 * (delegations.h).
 *
 * COMMAND_HOLD takes one directory with its files. With the flag HOLD_TREE it
 * also takes directories "ahead": those that a program which walks the tree
 * will probably visit next (H15). It takes first those below the directory,
 * then those below its parent, and so on upwards. It skips each directory that
 * it cannot take at once. The answer does not list the directories that were
 * taken. So the mount asks with a read when it reaches a directory
 * (hold_dirs_has()).
 *
 * With HOLD_WALK, a command that must wait for a lease also recalls the leases
 * of the directories ahead. The mount with the lease then returns them all at
 * once, and the next attempt finds them free.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_DIRS_H

#include "storaged/core/apply.h"

/* Limits for the further directories that one COMMAND_HOLD takes in advance:
 * their total number of names, and their depth. */
#define HOLD_DIRS_AHEAD_NAMES 2048u
#define HOLD_DIRS_AHEAD_DEPTH 64u

/* Applies COMMAND_HOLD: adds a directory and its files to a new or existing
 * delegation (command.h). */
enum rfs_err hold_dirs_take(struct apply *a);

/* Applies COMMAND_HOLD_EMPTY. */
enum rfs_err hold_dirs_begin_empty(struct apply *a);

/* Returns true if the delegation `hold` includes this directory and all its
 * files. Always returns false for a directory with more than
 * DELEGATIONS_NAMES_MAX names. */
RFS_MUST_USE bool hold_dirs_has(struct kv *kv, uint64_t hold,
				const struct inode *dir);

/* What a mount sends with a read under a delegation: its session, the
 * delegation's number, and the latest log index that it knows. */
struct hold_reader {
	uint64_t session;
	uint64_t hold;
	uint64_t known_index;
};

struct conflicts_query;

/* Returns true if this node may answer a read under a delegation at once,
 * without first catching up with the leader (H16). The node must have applied
 * reader->known_index, and the delegation must include every inode that the
 * answer shows. */
RFS_MUST_USE bool hold_dirs_cover(struct kv *kv,
				  const struct hold_reader *reader,
				  const struct conflicts_query *query);

/* Checks that a remote client's user may get a delegation of the directory. The
 * user must be able to read and search it, and must own it or be able to write
 * it (X7). Otherwise returns ACCESS. */
RFS_MUST_USE enum rfs_err hold_dirs_permit(struct kv *kv,
					   const struct command_user *user,
					   const struct inode *dir);

#endif
