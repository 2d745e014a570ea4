/* A simulated mount with a write cache. It drives client/mount/core/rangeset.h
 * and file_deleg.h as client/mount/file/overlay.c and write_cache.c do, but
 * with one command in flight for each file. It serves one program.
 *
 * A mount whose write-back fails is killed. The mounts of cache_queue.h send
 * such data again.
 *
 *	stale-overlay	whenever a mount would show uncommitted data, the
 *			cluster has its delegation (Q6)
 *	time-changed	under a delegation, only a write changes the mtime that
 *			a program has seen (Q4)
 *	late-time	nor does a late commit after a break, unless another
 *			mount has changed the file (Q4)
 */
#ifndef RAFTFS_TESTS_SIM_CLIENT_CACHE_MOUNT_H
#define RAFTFS_TESTS_SIM_CLIENT_CACHE_MOUNT_H

#include "client/mount/core/file_deleg.h"
#include "client/mount/core/rangeset.h"
#include "tests/sim/client/cache_truth.h"
#include "tests/sim/client/library.h"
#include "tests/sim/client/listener.h"

struct cache_group {
	struct cache_truth truth;
	/* True if the simulator pauses mounts, and their threads that listen
	 * for recalls, at critical points. */
	bool stalls;
	/* The latest timestamp of any file. It stands in for the cluster's
	 * clock. */
	int64_t file_ns;
};

struct cache_file {
	struct cache_mount *mount;
	struct cache_truth_file *truth;
	struct rangeset dirty;
	struct rangeset_batch sent;
	DistributedFs__FileAttr sent_times;
	int64_t stamp_ns;
	/* How many writes the program has made, and how many of them are sent
	 * and committed. */
	uint64_t write_count, sent_count, committed_count;
	struct cache_waiter *waiters;

	/* the mount's last session that took the delegation (exclusive right)
	 * for this file */
	uint64_t session;
	/* The file's version and ctime after the mount's last write or its last
	 * taking of the delegation. */
	uint64_t own_version;
	int64_t own_ctime_ns;
	struct cache_seen {
		/* the file's version when its delegation was granted */
		uint64_t version;
		int64_t stamp_ns, mtime_ns;
		bool is_overlaid;
	} seen;
};

struct cache_mount {
	struct cache_group *group;
	struct world *world;
	struct library *library;
	uint32_t stripe;
	bool is_dead;
	struct cache_file files[CACHE_FILES];
	struct file_deleg deleg;

	/* The simulated program's running call: its file, and the callback for
	 * its end. */
	struct cache_file *file;
	void (*done)(void *ctx, enum rfs_err err);
	void *ctx;
	/* When the mount began to take or confirm a delegation. */
	int64_t began_ns;
	DistributedFs__FileReply taken;
	DistributedFs__FileAttr taken_attr;
	struct rangeset view;
	struct cache_read read;

	/* The fields below simulate the mount's thread that waits for the
	 * cluster's requests to return a delegation (recalls). */
	/* The thread that returns file delegations, as in overlay.c. */
	bool is_returning;
	uint64_t return_timer;
	struct listener listener;
	struct file_deleg_return returning;
	size_t drained_count;
	uint8_t runs[CACHE_FILES * COMMAND_RUN_BYTES];
};

struct cache_mount *cache_mount_new(struct cache_group *group,
				    struct library *library, uint32_t stripe);
void cache_mount_kill(struct cache_mount *mount);
/* Checks the invariant `stale-overlay`: if the mount would show uncommitted
 * data of a file, the cluster must still record the mount's delegation for that
 * file. */
void cache_mount_check(struct cache_mount *mount);

/* Writes `count` cells, which are fixed-size records, into the mount's own
 * range of the file (its stripe). `first` is the index of the first cell within
 * that range. */
void cache_mount_write(struct cache_mount *mount, uint32_t file, uint32_t first,
		       uint32_t count);

/* cache_mount_read() reads a whole file into mount->read, and
 * cache_mount_sync() calls fsync on it. Both report their result to the checker
 * in cache_truth.h. */
void cache_mount_read(struct cache_mount *mount, uint32_t file,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx);
void cache_mount_sync(struct cache_mount *mount, uint32_t file,
		      void (*done)(void *ctx, enum rfs_err err), void *ctx);

#endif
