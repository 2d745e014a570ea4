/* Cleans up after a mount has stopped, which means that it fails all calls, for
 * example because changes were lost. The steps are, in this order:
 *
 *	programs that wait for a lock get EIO
 *	the kernel drops all attributes and pages
 *	the session ends, so that others get its locks and delegations
 *	the unsent files are saved (P8)
 *	the log and `raftfs status` say why (F38); at once if nothing is unsent
 *
 * Before these steps, owner_stop() has ended all calls to the cluster, and
 * base/fuse_compat.c fails the kernel's requests. A process that takes over the
 * mount later repeats the steps.
 */
#ifndef RAFTFS_CLIENT_MOUNT_STOPPED_H
#define RAFTFS_CLIENT_MOUNT_STOPPED_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

struct stopped {
	struct mount *mount;
	/* Only this thread changes the fields below. */
	struct worker_thread thread;
	_Atomic bool has_dropped_caches;
	_Atomic bool has_ended_sessions;
};

/* Starts the thread that cleans up when the mount stops after a failure. If the
 * mount has stopped already, the thread does so at once. Call it only after
 * fork(2). */
void stopped_watch(struct stopped *stopped, struct mount *mount);

/* Ends the thread of stopped_watch(). Call it after the unmount. */
void stopped_fini(struct stopped *stopped);

/* Answers the control request MOUNTCTL_STATE, which asks whether the mount
 * works or has stopped. */
void stopped_answer(const struct stopped *stopped,
		    char reply[MOUNTCTL_TEXT_BYTES]);

/* Answers the control request MOUNTCTL_CHECK, which asks whether the mount can
 * reach its cluster. It may block for some seconds. */
void stopped_check(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES]);

/* Saves the changes that can no longer be sent, as local files. `reply` holds
 * the answer to a control request for a commit. If the mount has stopped, this
 * function replaces that answer by an error that says where the changes were
 * saved. */
void stopped_amend(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES]);

#endif
