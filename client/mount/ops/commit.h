/* Committing everything that waits in the mount: changes under a delegation
 * (deleg.h), and data and attributes of open files (write_cache.h). */
#ifndef RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H
#define RAFTFS_CLIENT_MOUNT_OPS_COMMIT_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

/* From now on, commit everything when the node says that it stops. Not before
 * fork(2). */
void commit_when_node_stops(struct mount *mount);

/* Commit what programs have done so far, open files included (F51). TIMEDOUT;
 * HOLD_LOST. */
RFS_MUST_USE enum rfs_err commit_unsent(struct mount *mount, struct raftfs *fs);

/* The same with -o commit; otherwise nothing. */
RFS_MUST_USE enum rfs_err commit_before_unlock(struct mount *mount,
					       struct raftfs *fs);

/* The same for the sleep hook. It gives up after a silence of the cluster. */
void commit_before_sleep(struct mount *mount);

/* Commit what programs have done so far, and end the delegation; the mount
 * continues. The reply is that of the control socket. It also names earlier
 * losses that no program has heard of, once. */
void commit_now(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

/* The same when no more requests come. What cannot be committed is lost, and
 * logged. */
void commit_last(struct mount *mount, char reply[MOUNTCTL_TEXT_BYTES]);

#endif
