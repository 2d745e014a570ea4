/* The locks of a simulated mount: client/mount/core/lockfile.h and recall.h on
 * a library. This is the counterpart of client/mount/lock/locks.c.
 *
 * Programs write through mappings: their changes wait here, as dirty pages do
 * in the kernel, until the core asks for them to be written.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H

#include "client/mount/core/lockfile.h"
#include "tests/sim/client/lock_checks.h"

struct lock_mount;

struct lock_mount_request {
	struct lockfile_request base; /* first: the core's lists link these */
	uint32_t file;
	/* Called once. request is NULL for EINTR, and is gone afterwards.
	 * session: that of the file's locks. It must not call this module. */
	void (*answer)(void *ctx, const struct lockfile_request *request,
		       uint64_t session);
	void *ctx;
};

/* Never NULL. The library must keep its session. Half of the mounts crash now
 * and then; crashed() is called when the next process has their locks. */
struct lock_mount *lock_mount_new(struct lock_checks *checks,
				  struct library *library,
				  void (*crashed)(void *ctx), void *ctx);

/* Makes a copy, which it returns for lock_mount_signal(). */
struct lock_mount_request *
lock_mount_ask(struct lock_mount *mount,
	       const struct lock_mount_request *asked);

/* Only for a request that blocks and has no answer yet. */
void lock_mount_signal(struct lock_mount *mount,
		       struct lock_mount_request *request);

/* Make this change in a mapping. */
void lock_mount_write(struct lock_mount *mount, uint32_t change);

/* locks_lose(): the library has a new session. */
void lock_mount_reopened(struct lock_mount *mount);

/* Does it keep anything about the file? */
bool lock_mount_knows(const struct lock_mount *mount, uint32_t file);

#endif
