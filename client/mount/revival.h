/* Makes a stopped mount work again without unmounting it, when a remount asks
 * for that (rule M12, MOUNT.md).
 *
 *	ask the cluster -> await the stop's steps -> take the root -> execve
 *
 * The mount executes its own program, as in an upgrade. The new process first
 * empties the shared state of all that belonged to the old session. A step that
 * fails leaves the mount stopped.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REVIVAL_H
#define RAFTFS_CLIENT_MOUNT_REVIVAL_H

#include "client/mount/handover.h"
#include "client/mount/stopped.h"

/* Answers the control request MOUNTCTL_REVIVE. Returns only if the mount stays
 * in this process. */
void revival_answer(struct stopped *stopped, struct handover *handover,
		    char reply[MOUNTCTL_TEXT_BYTES]);

/* Each process that takes over the mount calls this after mountstate_resume(),
 * and before any other use of the records. Returns true if it has ended a
 * stop. */
bool revival_resume(const struct mount *mount);

#endif
