/* The locks of a simulated mount: client/mount/core/lockfile.h and recall.h on
 * a library. This is the counterpart of client/mount/lock/locks.c.
 *
 * Programs write through mappings: their changes wait here, as dirty pages do
 * in the kernel, until the core asks for them to be written.
 *
 * The mount gets its locks back in each new session, as
 * client/mount/ops/next_session.c does. A mount with -o commit also has unsent
 * changes of LOCK_GUARDED_FILE.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H

#include "client/mount/core/lockfile.h"
#include "tests/sim/client/lock_checks.h"

struct lock_mount;

struct lock_mount_request {
	/* This must be first, because the core's lists link these. */
	struct lockfile_request base;
	uint32_t file;
	/* Called once, with the session of the file's locks. `request` is NULL
	 * for EINTR, and is invalid after the call. The callback must not call
	 * this module. */
	void (*answer)(void *ctx, const struct lockfile_request *request,
		       uint64_t session);
	void *ctx;
};

struct lock_mount_events {
	/* The mount has crashed, and its next process has taken over the
	 * locks. */
	void (*crashed)(void *ctx);
	/* Called before the mount uses the new `session`. lost_files has a bit
	 * for each file whose locks are lost. */
	void (*moved)(void *ctx, uint64_t session, uint32_t lost_files);
	/* The mount has lost a lock while it had unsent changes. The callback
	 * must kill the process. */
	void (*stopped)(void *ctx);
};

/* Never NULL. The library must keep its session and its files. Some mounts
 * crash now and then, and some of the others have -o commit. */
struct lock_mount *lock_mount_new(struct lock_checks *checks,
				  struct library *library,
				  const struct lock_mount_events *events,
				  void *ctx);

/* Makes a copy, which it returns for lock_mount_signal(). */
struct lock_mount_request *
lock_mount_ask(struct lock_mount *mount,
	       const struct lock_mount_request *asked);

/* Only for a request that blocks and has no answer yet. */
void lock_mount_signal(struct lock_mount *mount,
		       struct lock_mount_request *request);

/* Make this change in a mapping. */
void lock_mount_write(struct lock_mount *mount, uint32_t change);
bool lock_mount_has_dirty(const struct lock_mount *mount, uint32_t file);

/* Accept this change of LOCK_GUARDED_FILE, and send it later. Returns false if
 * the caller must send it instead. */
bool lock_mount_defer(struct lock_mount *mount, uint32_t change,
		      uint64_t fence);
bool lock_mount_has_unsent(const struct lock_mount *mount);

/* For the library's before_session(). */
void lock_mount_reclaim(struct lock_mount *mount);

/* A call has failed because a lock is lost. Check `needless-loss`. */
void lock_mount_fenced(const struct lock_mount *mount);

/* Returns true if the mount keeps any state about the file. */
bool lock_mount_knows(const struct lock_mount *mount, uint32_t file);

#endif
