/* Rename: move a name, replace another, or exchange two. */
#ifndef RAFTFS_STORAGED_CORE_TREE_RENAME_H
#define RAFTFS_STORAGED_CORE_TREE_RENAME_H

#include "storaged/core/apply.h"

/* A path of PATH_MAX (4096) bytes names at most this many levels. The limit
 * bounds what one entry costs: a rename has to look for the moved directory
 * among the parents of its new place. */
#define RENAME_LEVELS_MAX 2048u

/* COMMAND_RENAME. NOENT; NOTDIR; EXIST: NOREPLACE; INVALID: a directory into
 * itself or below; ISDIR, NOTDIR: one is a directory and the other is not;
 * NOTEMPTY: would replace a directory that has names; NAMETOOLONG: a directory
 * with subdirectories would be more than RENAME_LEVELS_MAX levels below the
 * root, and its old place is not near in the tree either (only if the command
 * is depth_limited). Two names of one inode: OK, nothing done. */
enum rfs_err rename_apply(struct apply *a);

#endif
