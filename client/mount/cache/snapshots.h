/* Decides which cached answers about snapshots the mount may use, and for how
 * long the kernel may cache them (rule V22, STORAGE.md). No lease is needed:
 * see core/snapshot_trust.h. Thread-safe.
 */
#ifndef RAFTFS_CLIENT_MOUNT_CACHE_SNAPSHOTS_H
#define RAFTFS_CLIENT_MOUNT_CACHE_SNAPSHOTS_H

#include <pthread.h>

#include "client/lib/session.h"
#include "client/mount/cache/cachetable.h"
#include "client/mount/cache/nodepages.h"
#include "client/mount/core/snapshot_trust.h"

struct snapshots {
	struct raftfs *fs;
	struct nodepages *pages;
	pthread_mutex_t lock; /* protects `trust` */
	struct snapshot_trust trust;
};

/* Borrows `fs` and `pages`. */
void snapshots_init(struct snapshots *snapshots, struct raftfs *fs,
		    struct nodepages *pages);

/* Call it for each call of the mount that has ended, before its answer is
 * used. */
void snapshots_hear(struct snapshots *snapshots, const struct call *call);

/* Returns true if a cached answer about an inode or name below /.raftfs may be
 * given now. */
bool snapshots_prove(struct snapshots *snapshots,
		     const struct cache_rest *rest);

/* Return for how many ns after now_ns (clock_boot_ns()) the kernel may cache
 * the attributes of an inode below /.raftfs, or a name in such a directory. */
int64_t snapshots_attr_ns(struct snapshots *snapshots, uint64_t ino,
			  int64_t now_ns);
int64_t snapshots_name_ns(struct snapshots *snapshots, uint64_t dir,
			  int64_t now_ns);

#endif
