/* Remembers which chunk files (pieces of file data) a simulated disk has, only
 * to save time. The invariants list those files again and again. And after a
 * restart of any storaged, all nodes look for each chunk id that was reserved
 * for it. Without this cache, that takes longer than all the rest of a seed.
 *
 * The disk is asked again about a chunk after each put and each delete of it.
 */
#ifndef RAFTFS_TESTS_SIM_DAEMON_CHUNK_CACHE_H
#define RAFTFS_TESTS_SIM_DAEMON_CHUNK_CACHE_H

#include "common/table.h"
#include "storaged/disk/chunks.h"

struct chunk_cache {
	struct table ids; /* every chunk id that was ever put */
};

/* Call it when chunk files may have appeared or vanished other than by a put or
 * delete. */
void chunk_cache_forget(struct chunk_cache *cache);

/* Writes a chunk to the disk behind storaged's back, and tells the cache. */
void chunk_cache_plant(struct chunk_cache *cache, struct chunks *chunks,
		       struct chunk_put *put);

/* Run `call` for each chunk file in `chunks`, which must be on the cache's
 * disk. */
void chunk_cache_each(struct chunk_cache *cache, struct chunks *chunks,
		      void (*call)(void *ctx, uint64_t id), void *ctx);

#endif
