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
	/* The session of a take before the mount. It carries no change. */
	uint64_t first_session;
	bool is_confirmed; /* the session that this process began with */
};

/* Every process calls this once it knows the root, before it has a session. */
void exclusive_init(struct exclusive *exclusive, struct mount *mount);

/* Makes a new mount the owner of its root, and starts no thread. It waits until
 * the session of another owner has ended or is renewed. Prints what fails, and
 * returns an exit status. */
int exclusive_take(struct exclusive *exclusive, const char *dir);

/* The same for a stopped mount, through a connection of the caller's own. The
 * mount gets a new token, which its next session must confirm. LOCKED: another
 * owner lives. */
RFS_MUST_USE enum rfs_err exclusive_take_again(struct raftfs *fs);

/* Not before fork(2). */
void exclusive_start(struct exclusive *exclusive);

/* For the request MOUNTCTL_VOLUME, without that word. */
void exclusive_answer(struct exclusive *exclusive, const char *verb,
		      char reply[MOUNTCTL_TEXT_BYTES]);

/* Also for a struct that is all zero. */
void exclusive_fini(struct exclusive *exclusive);

#endif
