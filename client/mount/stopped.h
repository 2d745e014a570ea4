/* The steps after the stop of a mount, in this order:
 *
 *	programs that wait for a lock get EIO
 *	the kernel drops all attributes and pages
 *	the session ends, so that others get its locks and delegations
 *	the unsent files are saved (P8)
 *	the log and `raftfs status` say why (F38); at once if nothing is unsent
 *
 * owner_stop() has ended all calls before, and base/fuse_compat.c fails the
 * kernel's requests. A later process of the mount repeats the steps.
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

/* Call only after fork(2). It takes the steps at once if the mount has stopped
 * already. */
void stopped_watch(struct stopped *stopped, struct mount *mount);

/* Call after the unmount. */
void stopped_fini(struct stopped *stopped);

/* Answers MOUNTCTL_STATE. */
void stopped_answer(const struct stopped *stopped,
		    char reply[MOUNTCTL_TEXT_BYTES]);

/* Answers MOUNTCTL_CHECK. Blocks for some seconds. */
void stopped_check(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES]);

/* Saves the changes that can no longer be sent. `reply` is the answer to a
 * commit request: if the mount has stopped, it becomes a failure that says
 * where the changes were saved. */
void stopped_amend(const struct stopped *stopped,
		   char reply[MOUNTCTL_TEXT_BYTES]);

#endif
