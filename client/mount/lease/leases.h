/* Implements -o lease, with which the kernel may cache names and attributes.
 * The mount gets a lease on the inodes, and the cluster takes that lease back
 * before another client changes them (MOUNT.md).
 *
 * core/lessee.h and core/lent_names.h make the decisions. The files of this
 * folder carry them out:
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
	/* True if the kernel checks permissions (default_permissions). It then
	 * sends a GETATTR for each directory on a path. The mount uses that
	 * request to make the kernel drop outdated names. So the kernel may
	 * cache names only if this is true. */
	bool has_gate;
};

struct leases {
	bool is_enabled;
	struct leases_deps deps;
	struct worker_thread thread;
	struct lessee_step *step; /* used only by `thread` */
	struct worker_thread gatekeeper;
	/* How long the node takes to answer a short read; 0 if unknown. */
	_Atomic int64_t trip_ns;

	pthread_mutex_t lock; /* protects the fields below */
	pthread_cond_t stepped;
	struct lessee *lessee;
	struct frontier frontier;
	struct lent_names names;
	int64_t due_ns; /* `thread` wakes by itself at this time */
	bool is_stepping;
	/* True if deps.listener has reported that the cluster wants the lease
	 * back. `thread` clears it after checking the lease, and then wakes the
	 * listener to poll again. */
	bool has_heard;
	unsigned int pauses;
	/* The host's total time asleep (clock_slept_ns()). All attributes
	 * that the kernel caches now were given to it after this value was
	 * read. If the present value is higher, the host was suspended or
	 * paused since then. */
	int64_t slept_ns;
	/* vmclock_marker(), read together with slept_ns. Another value shows
	 * that the virtual machine has migrated. */
	uint64_t vm_marker;
	int granted_fd; /* see leases_announce(); -1 if there is none */
	bool is_stopping;
	bool has_warned;
	uint64_t dropping_ino; /* The inode whose pages `thread` is dropping. */
	/* True if the kernel has read pages of dropping_ino while its pages
	 * were being dropped. The drop must then be repeated. */
	bool is_refilled;
	struct gate_waiter *waiters;
	struct pool *rounds;
};

/* Call before the first request. Returns false if memory runs out. */
RFS_MUST_USE bool leases_init(struct leases *leases,
			      const struct leases_deps *deps);
/* Call after the FUSE workers have ended, but before the unmount. */
void leases_stop(struct leases *leases);
/* Gives the lease back to the cluster, and frees everything. Call it after the
 * unmount. */
void leases_fini(struct leases *leases);

/* Makes the kernel drop all cached attributes, and lets it cache nothing until
 * leases_resume(). This is for a suspend, during which the kernel's cache
 * timeouts stand still (K13). Calls nest. */
void leases_pause(struct leases *leases);
void leases_resume(struct leases *leases);

/* Gives the lease back before a suspend, so that no writer waits for its break.
 * Waits briefly for the cluster. */
void leases_leave(struct leases *leases);

/* Makes the kernel drop all cached attributes if the host was suspended or
 * paused since the last call. Returns true if the kernel may have had any. */
bool leases_drop_if_slept(struct leases *leases);

/* Returns true if the mount may have a lease. Only then can the kernel have
 * cached attributes. */
bool leases_are_held(struct leases *leases);

/* Makes the mount write to this eventfd whenever it has asked for a lease. The
 * descriptor is borrowed until a call with -1. */
void leases_announce(struct leases *leases, int fd);

/* Ends the lease and takes a new one. Call it when changes that programs have
 * seen are lost. */
void leases_reset(struct leases *leases);

/* Waits briefly until the mount has the file's lease. Call it before a READ for
 * mmap(2): with the lease, the mapped pages are dropped before another client
 * changes the file. */
void leases_await(struct leases *leases, struct raftfs *fs, uint64_t ino);

/* Call after each call to the node. It measures leases->trip_ns. */
void leases_time_call(struct leases *leases, const struct call *call);

/* Call before a remote mount looks into its cache for a program. If the inode's
 * lease has ended or is unconfirmed, this waits briefly for it (K17). */
void leases_regain(struct leases *leases, uint64_t ino);

/* The next three functions need leases->lock. This one marks an inode from a
 * directory listing, so that its lease will be requested. Returns false if the
 * inode is leased already, or not worth requesting. */
bool leases_want(struct leases *leases, uint64_t ino);
/* Marks this directory and its ancestors, so that their leases will be
 * requested (lessee_want_passed()). */
void leases_want_path(struct leases *leases, uint64_t dir);
/* Requests the leases of all marked inodes at once. It waits for them as long
 * as a grant usually takes, but no longer than the time saved_ns that they will
 * save. Releases leases->lock while it waits. */
void leases_await_wanted(struct leases *leases, int64_t saved_ns);

struct leases_counts {
	/* The number of blocks that contain a leased inode. A block is a range
	 * of 1,024 inode numbers. */
	size_t blocks;
	size_t names; /* names that the kernel may still cache */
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

/* Releases leases->lock, and wakes leases->thread if work has become due for
 * it. */
void leases_unlock(struct leases *leases);

/* Makes the kernel drop its cached attributes of the inodes in `run`, a range
 * of inode numbers (K5). Call it with leases->lock held; it releases that lock
 * meanwhile. The caller must ensure that no new reply lets the kernel cache
 * these inodes. */
void leases_take_back(struct leases *leases, struct hold_run run);

#endif
