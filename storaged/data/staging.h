/* Writes the chunks of sequential writes to this disk without a sync ("stages"
 * them), and later makes them durable together (STORAGE.md D19).
 *
 * A staged chunk has no file name: no reader finds it, and a restart loses it.
 * Staged chunks share one file, a bundle (disk/bundle.h). The bundle is synced
 * and its chunks get names when it is full, when the uploader asks, or when no
 * chunk has come for some seconds.
 */
#ifndef RAFTFS_STORAGED_DATA_STAGING_H
#define RAFTFS_STORAGED_DATA_STAGING_H

#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/data/put.h"

#define STAGING_SYNC_MAX 64u /* the most chunks in one staging_sync() */
#define STAGING_STALL_NS (3 * NS_PER_SEC)

struct staging;

struct staging_deps {
	struct ev_loop *loop;
	struct work_pool *pool;
	struct state *state;
	struct chunks *chunks;
	struct chunk_gc *chunk_gc;
	struct cache *cache;
	bool has_chunk_dir;
};

struct staging *staging_new(const struct staging_deps *deps);
/* Normally staging_sync() may wait for chunks that have not arrived yet.
 * staging_stop() ends those waits, and starts to sync all chunks that are
 * written. staging_stop() and staging_free() accept NULL. */
void staging_stop(struct staging *staging);
/* Call it when the workers have finished all work. */
void staging_free(struct staging *staging);

/* Writes a chunk without a sync. putqueue_add() calls this if put->staged is
 * set. */
void staging_add(struct staging *staging, struct put *put);

/* Returns true if chunks wait to be written here, and the disk of chunk_dir has
 * finished no such write for some seconds. */
bool staging_is_stalled(const struct staging *staging);

/* Reports the result of staging_sync(). Bit i of `durable` is set if pieces[i]
 * is durable on this disk, with the right hash. */
typedef void staging_synced(void *ctx, uint64_t durable);

/* Makes these chunks durable on this disk. With is_for_peer, it waits up to a
 * second for chunks that have not arrived yet. A chunk of this node's own
 * uploads is either here or will never come, so it needs no wait. `pieces` is
 * copied. done() may be called from inside this call. */
void staging_sync(struct staging *staging, const struct command_piece *pieces,
		  uint32_t count, bool is_for_peer, staging_synced *done,
		  void *ctx);

#endif
