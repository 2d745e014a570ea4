/* Keeps the chunks of streams on this disk without a sync, and makes them
 * durable together (STORAGE.md D19).
 *
 * A staged chunk has no name: no reader finds it, and a restart loses it. Its
 * bundle (disk/bundle.h) is sealed when it is full, when the uploader asks, or
 * when no chunk has come for some seconds.
 */
#ifndef RAFTFS_STORAGED_DATA_STAGING_H
#define RAFTFS_STORAGED_DATA_STAGING_H

#include "common/units.h"
#include "storaged/core/command.h"
#include "storaged/data/put.h"

#define STAGING_SYNC_MAX 64u /* pieces in one staging_sync() */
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
/* After staging_stop(), nothing waits for further chunks. It and staging_free()
 * accept NULL. */
void staging_stop(struct staging *staging);
/* Call it when the workers have finished all work. */
void staging_free(struct staging *staging);

/* For putqueue_add(). */
void staging_add(struct staging *staging, struct put *put);

/* As putqueue_is_stalled(), for staged chunks only. */
bool staging_is_stalled(const struct staging *staging);

/* Bit i of `durable` is set if piece i is durable here, with the right hash. */
typedef void staging_synced(void *ctx, uint64_t durable);

/* Makes these pieces durable. With is_for_peer, it waits up to a second for
 * pieces that are still on their way. A piece of this node's own uploads is
 * here, or never comes. pieces is copied. done may be called from inside. */
void staging_sync(struct staging *staging, const struct command_piece *pieces,
		  uint32_t count, bool is_for_peer, staging_synced *done,
		  void *ctx);

#endif
