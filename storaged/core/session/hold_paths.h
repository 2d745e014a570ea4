/* Tracks the directories above a delegation. No late batch is applied after
 * another session has moved one of them (rule H13, MOUNT.md).
 *
 * Moving a directory moves everything below it. So another session's move of
 * any ancestor counts like the move of a held directory. A rename cannot afford
 * to search its subtree, so each delegation with HOLD_WHOLE records its
 * ancestors. They are rows at HOLD_PATH_BASE, for up to RENAME_LEVELS_MAX
 * levels.
 *
 * Such a move waits only for a delegation with HOLD_GUARDING. It never waits
 * inside a batch, because two holders could wait for each other. A move that
 * does not wait recalls the delegation, so a holder that still answers sends
 * its changes as usual.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H

#include "storaged/core/apply.h"

/* Records the ancestors of a directory that the hold takes. */
void hold_paths_add(struct apply *a, uint64_t hold, const struct inode *dir);

/* Call this after each command that succeeded. If the command moved a
 * directory, it updates the ancestors of the delegations below. */
void hold_paths_follow(struct apply *a);

#endif
