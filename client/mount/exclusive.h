/* -o exclusive, and the requests of volume drivers (rules F39 and F40,
 * SERVICES.md). client/lib/owner.h guards the sessions, and stopped.h acts
 * once the mount has stopped. */
#ifndef RAFTFS_CLIENT_MOUNT_EXCLUSIVE_H
#define RAFTFS_CLIENT_MOUNT_EXCLUSIVE_H

#include "client/mount/mount.h"
#include "client/lib/mountctl.h"

struct exclusive {
	struct mount *mount;
	struct worker_thread thread;
	/* The session in which the root was taken before mount(2). No change is
	 * sent in it. */
	uint64_t first_session;
	/* The cluster has confirmed the ownership for this process's
	 * session. */
	bool is_confirmed;
};

/* Every process calls this once it knows the root, before it has a session. */
void exclusive_init(struct exclusive *exclusive, struct mount *mount);

/* Makes a new mount the owner of its root, and starts no thread. It waits until
 * the session of another owner has ended or is renewed. Prints what fails, and
 * returns an exit status. */
int exclusive_take(struct exclusive *exclusive, const char *dir);

/* Like exclusive_take(), for a stopped mount, through a separate connection
 * `fs`. The mount gets a new token, which its next session must confirm.
 * Returns LOCKED if another owner is alive. */
RFS_MUST_USE enum rfs_err exclusive_take_again(struct raftfs *fs);

/* Starts the thread, so call it only after fork(2). */
void exclusive_start(struct exclusive *exclusive);

/* Answers the control request MOUNTCTL_VOLUME. `verb` is the text after that
 * word. */
void exclusive_answer(struct exclusive *exclusive, const char *verb,
		      char reply[MOUNTCTL_TEXT_BYTES]);

/* Also works on a struct that is all zero. */
void exclusive_fini(struct exclusive *exclusive);

#endif
