/* Brings a stopped mount back in place, when a remount asks for that (rule M12,
 * MOUNT.md).
 *
 *	ask the cluster -> await the stop's steps -> take the root -> execve
 *
 * The mount executes its own program, as in an upgrade. The new process first
 * empties the shared state of all that belonged to the old session. A step
 * that fails leaves the mount stopped.
 */
#ifndef RAFTFS_CLIENT_MOUNT_REVIVAL_H
#define RAFTFS_CLIENT_MOUNT_REVIVAL_H

#include "client/mount/handover.h"
#include "client/mount/stopped.h"

/* For the request MOUNTCTL_REVIVE. It returns only if the mount stays in this
 * process. */
void revival_answer(struct stopped *stopped, struct handover *handover,
		    char reply[MOUNTCTL_TEXT_BYTES]);

/* In each later process, between mountstate_resume() and any other use of the
 * records. True: it has ended the stop. */
bool revival_resume(const struct mount *mount);

#endif
