/* Remembers which chunk files a disk has, for speed only. The invariants list
 * them again and again, and after a restart of any storaged all nodes look for
 * each id of its range. That took more time than all the rest of a seed.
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

/* Stores a chunk from outside of storaged. */
void chunk_cache_plant(struct chunk_cache *cache, struct chunks *chunks,
		       struct chunk_put *put);

/* Run `call` for each chunk file in `chunks`, which must be on the cache's
 * disk. */
void chunk_cache_each(struct chunk_cache *cache, struct chunks *chunks,
		      void (*call)(void *ctx, uint64_t id), void *ctx);

#endif
