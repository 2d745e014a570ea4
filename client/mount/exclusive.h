/* -o exclusive, which makes a mount the only owner of its root directory, and
 * the requests of volume drivers (rules F39 and F40, SERVICES.md).
 * client/lib/owner.h confirms the ownership in each session, and stopped.h acts
 * once the mount has stopped. */
#ifndef RAFTFS_CLIENT_MOUNT_EXCLUSIVE_H
#define RAFTFS_CLIENT_MOUNT_EXCLUSIVE_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

struct exclusive {
	struct mount *mount;
	struct worker_thread thread;
	/* Before mount(2), the mount uses a separate session to become the
	 * owner of its root directory. This is that session; 0 once it has
	 * ended. No change of a file is sent in it. */
	uint64_t first_session;
};

/* Each process of the mount calls this once it knows the root directory, and
 * before it has a session. */
void exclusive_init(struct exclusive *exclusive, struct mount *mount);

/* Makes a new mount the only owner of its root directory, and starts no thread.
 * If another mount owns the directory, this waits until that mount's session
 * ends. It fails if that mount renews its session, and so is alive. Prints any
 * error, and returns an exit status. */
int exclusive_take(struct exclusive *exclusive, const char *dir);

/* Like exclusive_take(), for a stopped mount, through a separate connection
 * `fs`. The mount gets a new token of ownership, which its next session must
 * confirm. Returns LOCKED if another owner is alive. */
RFS_MUST_USE enum rfs_err exclusive_take_again(struct raftfs *fs);

/* Starts the thread that ends first_session, so call it only after fork(2). */
void exclusive_start(struct exclusive *exclusive);

/* Answers a volume driver's control request. `verb` is the request's text after
 * its first word, MOUNTCTL_VOLUME. */
void exclusive_answer(struct exclusive *exclusive, const char *verb,
		      char reply[MOUNTCTL_TEXT_BYTES]);

/* Stops the thread, and ends first_session. Also works on a struct that is all
 * zero. */
void exclusive_fini(struct exclusive *exclusive);

#endif
