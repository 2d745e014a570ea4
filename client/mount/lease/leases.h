/* -o lease: the kernel keeps names and attributes, and the cluster takes them
 * back before they change (MOUNT.md).
 *
 * The decisions are those of core/lessee.h and core/lent_names.h. This folder
 * drives them:
 *
 *	leases.c      the thread that asks, confirms and returns
 *	lend.c        timeouts of replies, and proofs for a remote mount's cache
 *	gate.c        requests that wait until a directory's names are right
 *	own.c         changes made through this mount
 *	suspend.c     suspends of the host
 *
 * All functions are thread-safe, and do nothing unless leases->is_enabled.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LEASE_LEASES_H
#define RAFTFS_CLIENT_MOUNT_LEASE_LEASES_H

#include <pthread.h>

#include "client/mount/cache/cache.h"
#include "client/mount/cache/inodes.h"
#include "client/mount/core/frontier.h"
#include "client/mount/core/lent_names.h"
#include "client/mount/delegation/deleg_state.h"
#include "client/mount/file/files.h"
#include "client/mount/base/recall_listener.h"
#include "common/os/clock.h"

struct fuse_session;

struct leases_deps {
	struct raftfs *fs;
	struct recall_listener *listener;
	struct inodes *inodes;
	struct files *files;
	struct cache *cache;
	struct deleg_state *deleg;
	struct fuse_session *session;
	/* The kernel checks permissions (default_permissions), and so asks for
	 * each directory's attributes on a path. Names can be lent only
	 * then. */
	bool has_gate;
};

struct leases {
	bool is_enabled;
	struct leases_deps deps;
	struct worker_thread thread;
	struct lessee_step *step; /* used only by `thread` */
	struct worker_thread gatekeeper;

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t stepped;
	struct lessee *lessee;
	struct frontier frontier;
	struct lent_names names;
	int64_t due_ns; /* `thread` wakes by itself at this time */
	bool is_stepping;
	/* A recall has come, and the listener has not been woken since. */
	bool has_heard;
	unsigned int pauses;
	/* clock_slept_ns() from before all that is lent now */
	int64_t slept_ns;
	uint64_t vm_marker; /* vmclock_marker() at the same moment */
	bool is_stopping;
	bool has_warned;
	uint64_t dropping_ino; /* The inode whose pages `thread` is dropping. */
	/* A READ of dropping_ino was served during that drop. */
	bool is_refilled;
	struct gate_waiter *waiters;
	struct pool *rounds;
};

/* Call before the first request. Returns false if memory runs out. */
RFS_MUST_USE bool leases_init(struct leases *leases,
			      const struct leases_deps *deps);
/* Call after the FUSE workers have ended, but before the unmount. */
void leases_stop(struct leases *leases);
/* After the unmount: give the lease back, and free everything. */
void leases_fini(struct leases *leases);

/* Lend nothing until leases_resume(), and drop all attributes that are lent.
 * For a suspend, during which the kernel's timeouts stand still (K13). Calls
 * nest. */
void leases_pause(struct leases *leases);
void leases_resume(struct leases *leases);

/* Drops all lent attributes if the host was suspended since the last call.
 * Returns true if any were lent. */
bool leases_drop_if_slept(struct leases *leases);

/* Ends the lease and takes a new one. Call it when changes that programs have
 * seen are lost. */
void leases_reset(struct leases *leases);

/* Before a READ for a mapping: wait a moment until the file is leased, so that
 * the pages are dropped before it changes. */
void leases_await(struct leases *leases, struct raftfs *fs, uint64_t ino);

/* The next three functions need leases->lock. This one calls
 * lessee_want_listed() for the inode. */
bool leases_want(struct leases *leases, uint64_t ino);
/* Calls lessee_want_passed() for this directory and its ancestors. */
void leases_want_path(struct leases *leases, uint64_t dir);
/* Requests all wanted inodes at once, and waits up to limit_ns. Releases the
 * lock while it waits. */
void leases_await_wanted(struct leases *leases, int64_t limit_ns);

struct leases_counts {
	size_t blocks; /* blocks that have a leased inode */
	size_t names;  /* lent names that the kernel may still have */
};

struct leases_counts leases_count(struct leases *leases);

/* --- for the files of this folder --- */

static inline struct lent_now leases_now(void)
{
	return (struct lent_now){clock_boot_ns(), clock_raw_ns()};
}

static inline void leases_lock(struct leases *leases)
{
	pthread_mutex_lock(&leases->lock);
}

/* Also wakes the thread if a step has become due. */
void leases_unlock(struct leases *leases);

/* Makes the kernel drop the lent attributes of the inodes in the run (K5). Call
 * it with the lock held; it releases the lock meanwhile. The caller must keep
 * these inodes from being lent again. */
void leases_take_back(struct leases *leases, struct hold_run run);

#endif
