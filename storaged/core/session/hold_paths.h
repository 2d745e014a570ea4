/* Tracks the directories above a directory delegation.
 *
 * A mount that has lost its delegation may normally still send its changes
 * late. The cluster refuses them if another session has moved a delegated
 * directory, or any directory above it (rule H13, MOUNT.md).
 *
 * Searching the subtree at each rename would cost too much. So each delegation
 * with HOLD_WHOLE records its ancestors, up to RENAME_LEVELS_MAX levels. They
 * are stored among its inode numbers, with HOLD_PATH_BASE added.
 *
 * The move of an ancestor waits for the delegation only if that has
 * HOLD_GUARDING. It never waits inside a batch of delegated changes, because
 * two holders could wait for each other. A move that does not wait recalls the
 * delegation. So a holder that still answers sends its changes as usual.
 */
#ifndef RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H
#define RAFTFS_STORAGED_CORE_SESSION_HOLD_PATHS_H

#include "storaged/core/apply.h"

/* Records the ancestors of a directory that is being added to the delegation
 * `hold`. */
void hold_paths_add(struct apply *a, uint64_t hold, const struct inode *dir);

/* Call this after each command that succeeded. If the command moved a
 * directory, it updates the ancestors of the delegations below. */
void hold_paths_follow(struct apply *a);

#endif
