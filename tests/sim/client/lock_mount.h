/* The file locks of a simulated mount. It runs client/mount/core/lockfile.h and
 * recall.h on a simulated client library, as client/mount/lock/locks.c does on
 * the real one.
 *
 * Programs write through memory mappings. Their changes wait here, as dirty
 * pages do in the kernel, until the lock code asks for them to be written.
 *
 * The mount gets its locks back in each new session, as
 * client/mount/ops/next_session.c does. A mount with -o commit also has changes
 * of LOCK_GUARDED_FILE that it has accepted but not sent.
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_LOCK_MOUNT_H

#include "client/mount/core/lockfile.h"
#include "tests/sim/client/lock_checks.h"

struct lock_mount;

struct lock_mount_request {
	/* This must be the first field, because lockfile.h puts `base` into its
	 * lists. */
	struct lockfile_request base;
	uint32_t file;
	/* Gets the answer to the lock request, exactly once. `session` is the
	 * session that holds the file's locks. `request` is NULL if a signal
	 * has interrupted the request (EINTR), and is invalid after the call.
	 * The callback must not call this module. */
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

/* Never returns NULL. `library` must have the options keeps_session and
 * keeps_files. Some mounts crash now and then, and some of the others have -o
 * commit. */
struct lock_mount *lock_mount_new(struct lock_checks *checks,
				  struct library *library,
				  const struct lock_mount_events *events,
				  void *ctx);

/* Submits a copy of the lock request `asked`. Returns the copy, which
 * lock_mount_signal() can interrupt. */
struct lock_mount_request *
lock_mount_ask(struct lock_mount *mount,
	       const struct lock_mount_request *asked);

/* Interrupts a lock request, as a signal does. The request must be one that
 * blocks, and must have no answer yet. */
void lock_mount_signal(struct lock_mount *mount,
		       struct lock_mount_request *request);

/* Makes the change with this number in a memory mapping, where it waits like a
 * dirty page. */
void lock_mount_write(struct lock_mount *mount, uint32_t change);
bool lock_mount_has_dirty(const struct lock_mount *mount, uint32_t file);

/* Queues a change of LOCK_GUARDED_FILE, to send it later, like a mount that
 * delays its writes. `fence` is the session of the lock that the change relies
 * on. Returns false if the caller must send the change instead. */
bool lock_mount_defer(struct lock_mount *mount, uint32_t change,
		      uint64_t fence);
bool lock_mount_has_unsent(const struct lock_mount *mount);

/* Asks for the mount's locks back in a new session. Call it from the library's
 * callback before_session(). */
void lock_mount_reclaim(struct lock_mount *mount);

/* Call it when a call has failed because the mount has lost a lock. Checks that
 * the loss had a cause (the invariant `needless-loss`). */
void lock_mount_fenced(const struct lock_mount *mount);

/* Returns true if the mount keeps any state about the file. */
bool lock_mount_knows(const struct lock_mount *mount, uint32_t file);

#endif
