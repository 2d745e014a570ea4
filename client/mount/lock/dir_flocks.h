/* Makes the flock(2) locks that the kernel has granted on directories locks of
 * the cluster (rule M16, MOUNT.md).
 *
 * A "watch" stands for the descriptions that one process has opened of one
 * directory. The mount looks at a watch's descriptors (flock_probe.h) before it
 * serves a request of that process or its children, and a thread looks at all
 * watches from time to time.
 *
 *	         the kernel has a lock       the cluster grants it
 *	free  ------------------------>  asked  -------------------->  held
 *	  ^                                |                             |
 *	  +--------------------------------+-----------------------------+
 *	           the kernel's lock is gone, or the cluster refuses
 *
 * Requests of the holder wait while the watch is "asked". That is rare for
 * longer than a commit, because flock_mirrors.h lets the kernel refuse a lock
 * that another host has. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_LOCK_DIR_FLOCKS_H
#define RAFTFS_CLIENT_MOUNT_LOCK_DIR_FLOCKS_H

#include "client/mount/base/requests.h"
#include "client/mount/base/worker_thread.h"
#include "client/mount/lock/dir_heirs.h"
#include "client/mount/lock/flock_probe.h"
#include "client/mount/lock/locks.h"

#define DIR_FLOCKS_HABITS 1024u

/* The record of a process, which outlasts its open directories. */
struct dir_flocks_habit {
	pid_t process;
	bool has_locked;
	uint32_t listed_count; /* the directories that it has listed */
	/* The process has many descriptors, so the mount does not read them all
	 * again before this time. */
	int64_t scan_raw_ns;
};

struct dir_flocks {
	struct locks *locks;
	struct worker_thread thread;
	/* The number of watches that requests must look at. While it is 0,
	 * dir_flocks_admit() takes no mutex. */
	_Atomic size_t urgent_count;

	pthread_mutex_t lock; /* protects the fields below */
	struct table watches; /* by process and directory */
	struct table viewers; /* the watches of each process */
	/* By directory, the first watch that has seen its exclusive lock. */
	struct table exclusive;
	int64_t turn_raw_ns; /* when the thread next looks at watches */
	struct flock_probe probe;
	struct dir_heirs heirs;
	struct dir_flocks_habit habits[DIR_FLOCKS_HABITS];
};

void dir_flocks_init(struct dir_flocks *flocks, struct locks *locks);
/* Call dir_flocks_stop() before locks_stop(), and dir_flocks_fini() after it.
 */
void dir_flocks_stop(struct dir_flocks *flocks);
void dir_flocks_fini(struct dir_flocks *flocks);

/* These report that a description of a directory is opened by `caller`, is read
 * for the first time, and is closed. is_listed says whether it was read. */
void dir_flocks_opened(struct dir_flocks *flocks,
		       const struct mountstate_open *open,
		       const struct asker *caller);
void dir_flocks_listed(struct dir_flocks *flocks,
		       const struct mountstate_open *open);
void dir_flocks_closed(struct dir_flocks *flocks,
		       const struct mountstate_open *open, bool is_listed);

/* Watches the directories that were open before a restart of the mount. Call it
 * after locks_resume(). */
void dir_flocks_resume(struct dir_flocks *flocks);

/* Returns RFS_ERR_OK if the cluster has granted all locks on directories that
 * the request's process and its ancestors have taken or inherited. Otherwise
 * the request must wait as for another host's delegation (M11), or gets the
 * cluster's refusal.
 *
 * Set has_old_path if the kernel may have found the request's inode by cached
 * names. After a wait, the result is then STALE, so that the kernel looks the
 * path up again. */
RFS_MUST_USE enum rfs_err dir_flocks_admit(struct dir_flocks *flocks,
					   const struct request_info *request,
					   bool has_old_path);

#endif
