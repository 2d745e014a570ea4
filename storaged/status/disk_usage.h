/* Reports how full this node's disk is, and how fast it fills.
 *
 * Everything on the disk counts, also the files of other programs. Local copies
 * of data that is in the object store are evicted for new data. So they count
 * as free space, unless the object store is unreachable. The samples from which
 * the growth is computed (core/usage/growth.h) never include such copies. The
 * samples are kept in the file "growth".
 */
#ifndef RAFTFS_STORAGED_STATUS_DISK_USAGE_H
#define RAFTFS_STORAGED_STATUS_DISK_USAGE_H

#include "proto/control.pb-c.h"
#include "storaged/runtime.h"

struct disk_usage;

struct kv;

struct disk_usage_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	const struct state *state;
	const struct cache *cache;
	struct packs *packs;
	const struct store_probe *store_probe;
	const struct backfill *backfill;
	const struct space_deps *space;
	int dir_fd;
};

/* Returns NULL if out of memory. */
struct disk_usage *disk_usage_new(const struct disk_usage_deps *deps);
void disk_usage_free(
	/* Call it after the worker threads have ended. Accepts NULL. */
	struct disk_usage *usage);

/* Call it once a second. */
void disk_usage_tick(struct disk_usage *usage);

/* Sets status->disk_space and status->disk_inodes, if they are known. They are
 * valid until the next call. */
void disk_usage_report(struct disk_usage *usage, struct kv *kv,
		       DistributedFs__StorageStatus *status);

#endif
