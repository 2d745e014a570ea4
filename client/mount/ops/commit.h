/* Commits all changes that the mount has not sent yet. These are changes made
 * locally under a directory delegation (deleg.h), and cached data and
 * attributes of open files (write_cache.h). */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H
#define RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

/* From now on, the mount commits all unsent changes when its node announces
 * that it will stop. Call it only after fork(2). */
void commit_when_node_stops(struct mount *mount);

/* Commits all that programs have done so far, including the data of open files
 * (F51). Returns TIMEDOUT, or HOLD_LOST if changes are lost. */
RFS_MUST_USE enum rfs_err commit_unsent(struct mount *mount, struct raftfs *fs);

/* Call before a file lock is released. If the mount commits asynchronously (-o
 * commit), this calls commit_unsent(); otherwise it does nothing. */
RFS_MUST_USE enum rfs_err commit_before_unlock(struct mount *mount,
					       struct raftfs *fs);

/* Commits all unsent changes before the host suspends. It gives up if the
 * cluster stays silent for some seconds. */
void commit_before_sleep(struct mount *mount);

/* Commits all that programs have done so far, and returns the directory
 * delegation to the cluster; the mount continues. `reply` receives the answer
 * for the control socket. The answer also reports earlier losses of data that
 * no program was told of. Each such loss is reported only once. */
void commit_now(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

/* Commits all unsent changes once the mount serves no more requests. Changes
 * that cannot be committed are lost, and logged. `reply` is as for
 * commit_now(). */
void commit_last(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

#endif
