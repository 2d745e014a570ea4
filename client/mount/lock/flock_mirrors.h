/* Shows this host's kernel the flock(2) locks that other hosts have on
 * directories (rule M16, MOUNT.md).
 *
 * A "mirror" is a lock of the same mode that the mount itself takes in its own
 * kernel. A program's flock(2) then waits or fails as on a local disk. A mirror
 * lasts while the other host has the lock and a program has the directory open.
 *
 * A mirror can come late or be missing. Then dir_flocks.h holds the program up
 * at its next request. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_FLOCK_MIRRORS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_FLOCK_MIRRORS_H

#include "client/mount/base/requests.h"
#include "client/mount/base/worker_thread.h"
#include "client/mount/cache/inodes.h"

struct flock_mirrors {
	struct raftfs *fs;
	struct inodes *inodes;
	/* Asks the cluster from time to time whether the locks still exist. */
	struct worker_thread tester;
	_Atomic size_t count; /* of the mirrors' threads */

	pthread_mutex_t lock; /* protects the fields below, and all mirrors */
	pthread_cond_t changed;
	struct table by_ino;
	bool is_paused;
};

void flock_mirrors_init(struct flock_mirrors *mirrors, struct raftfs *fs,
			struct inodes *inodes);
void flock_mirrors_stop(struct flock_mirrors *mirrors);

/* Ends all mirrors, and makes none until flock_mirrors_resume(). Returns false
 * if a thread of a mirror still exists. execve(2) would wait for that thread,
 * and the thread for an answer of the mount. */
RFS_MUST_USE bool flock_mirrors_pause(struct flock_mirrors *mirrors);
void flock_mirrors_resume(struct flock_mirrors *mirrors);

/* Call before the reply to OPENDIR, when the description has its record.
 * may_be_locked comes from the directory's attributes. Without it and without a
 * mirror, the call costs nothing. Returns TIMEDOUT if the request must wait
 * until the mirror is in place (M11); otherwise RFS_ERR_OK. */
RFS_MUST_USE enum rfs_err flock_mirrors_open(struct flock_mirrors *mirrors,
					     const struct request_info *request,
					     uint64_t ino, bool may_be_locked);

/* Call after a program's description of the directory has lost its record. */
void flock_mirrors_closed(struct flock_mirrors *mirrors, uint64_t ino);

#endif
