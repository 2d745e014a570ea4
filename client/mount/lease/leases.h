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
	bool has_gate; /* the kernel checks permissions: default_permissions */
};

struct leases {
	bool is_enabled;
	struct leases_deps deps;
	struct worker_thread thread;
	struct lessee_step *step; /* the thread's */
	struct worker_thread gatekeeper;

	pthread_mutex_t lock; /* the rest */
	pthread_cond_t stepped;
	struct lessee *lessee;
	struct frontier frontier;
	struct lent_names names;
	int64_t due_ns; /* the thread comes back by then */
	bool is_stepping;
	bool has_heard; /* a recall, and has not woken the listener since */
	unsigned int pauses;
	int64_t slept_ns;   /* clock_slept_ns() before anything was lent */
	uint64_t vm_marker; /* vmclock_marker(), likewise */
	bool is_stopping;
	bool has_warned;
	uint64_t dropping_ino; /* the thread drops its pages */
	bool is_refilled;      /* a READ of it has passed meanwhile */
	struct gate_waiter *waiters;
	struct pool *rounds;
};

/* Before the first request. False: out of memory. */
RFS_MUST_USE bool leases_init(struct leases *leases,
			      const struct leases_deps *deps);
/* No worker runs any more, and the kernel still has the mount. */
void leases_stop(struct leases *leases);
/* After the unmount: give the lease back, and free everything. */
void leases_fini(struct leases *leases);

/* Lend nothing until leases_resume(), and drop all attributes that are lent.
 * For a suspend, during which the kernel's timeouts stand still (K13). Calls
 * nest. */
void leases_pause(struct leases *leases);
void leases_resume(struct leases *leases);

/* Drop all attributes if the host was suspended since the last call. True: some
 * were lent. */
bool leases_drop_if_slept(struct leases *leases);

/* Programs have seen changes that are lost. */
void leases_reset(struct leases *leases);

/* Before a READ for a mapping: wait a moment until the file is leased, so that
 * the pages are dropped before it changes. */
void leases_await(struct leases *leases, struct raftfs *fs, uint64_t ino);

/* These three need the lock. lessee_want_listed(): */
bool leases_want(struct leases *leases, uint64_t ino);
/* lessee_want_passed(), for this directory and those above it. */
void leases_want_path(struct leases *leases, uint64_t dir);
/* Asks at once for all that is wanted, and gives the lock up while it waits. */
void leases_await_wanted(struct leases *leases, int64_t limit_ns);

struct leases_counts {
	size_t blocks; /* that have a leased inode */
	size_t names;  /* that the kernel may still have */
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

/* Under the lock, which is given up meanwhile. Make the kernel drop what is
 * lent of the run (K5). The caller keeps these inodes from being lent again. */
void leases_take_back(struct leases *leases, struct hold_run run);

#endif
