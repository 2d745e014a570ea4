/* The directories above a delegation (rule H13, MOUNT.md).
 *
 * To move a directory moves all below it. So another session's move of any
 * ancestor refuses late batches, as a move of a held directory does. A rename
 * cannot search its subtree, so each delegation from HOLD_WHOLE records its
 * ancestors: rows at HOLD_PATH_BASE, for up to RENAME_LEVELS_MAX levels.
 *
 * Such a move waits only for a delegation from HOLD_GUARDING, and only outside
 * a batch: two holders could wait for each other. Otherwise it recalls the
 * delegation, so a holder that still answers sends its changes as usual.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H

#include "storaged/core/apply.h"

/* Records the ancestors of a directory that the hold takes. */
void hold_paths_add(struct apply *a, uint64_t hold, const struct inode *dir);

/* Call it after each success of a->command. */
void hold_paths_follow(struct apply *a);

#endif
