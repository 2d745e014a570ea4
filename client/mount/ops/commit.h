/* Committing everything that waits in the mount: changes under a delegation
 * (deleg.h), and data and attributes of open files (write_cache.h). */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H
#define RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

/* From now on, commit everything when the node says that it stops. Call it only
 * after fork(2). */
void commit_when_node_stops(struct mount *mount);

/* Commits all that programs have done so far, including the data of open files
 * (F51). Returns TIMEDOUT, or HOLD_LOST if changes are lost. */
RFS_MUST_USE enum rfs_err commit_unsent(struct mount *mount, struct raftfs *fs);

/* Calls commit_unsent() on a mount with -o commit, and does nothing
 * otherwise. */
RFS_MUST_USE enum rfs_err commit_before_unlock(struct mount *mount,
					       struct raftfs *fs);

/* Like commit_unsent(), for the sleep hook. It gives up if the cluster
 * stays silent for some seconds. */
void commit_before_sleep(struct mount *mount);

/* Commit what programs have done so far, and end the delegation; the mount
 * continues. `reply` receives the answer for the control socket. That answer
 * also names, once, the earlier losses that no program was told of. */
void commit_now(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

/* Like commit_now(), when the mount serves no more requests. What cannot be
 * committed is lost, and logged. */
void commit_last(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

#endif
