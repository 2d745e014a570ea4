/* Makes a mount that has stopped after a failure work again, without unmounting
 * it. A remount asks for that (rule M12, MOUNT.md).
 *
 *	ask the cluster -> await the stop's steps -> take the root -> execve
 *
 * The mount executes its own program, as in an upgrade. The new process first
 * removes all records of the old session from the mount's shared memory. A step
 * that fails leaves the mount stopped.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REVIVAL_H
#define RAFTFS_CLIENT_MOUNT_REVIVAL_H

#include "client/mount/handover.h"
#include "client/mount/stopped.h"

/* Answers the control request MOUNTCTL_REVIVE. Returns only if the mount stays
 * in this process. */
void revival_answer(struct stopped *stopped, struct handover *handover,
		    char reply[MOUNTCTL_TEXT_BYTES]);

/* If the previous process has asked to revive the stopped mount, removes the
 * old session's records from shared memory and returns true. Each process that
 * takes over the mount calls this after mountstate_resume(), and before any
 * other use of the records. */
bool revival_resume(const struct mount *mount);

#endif
