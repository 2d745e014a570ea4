/* Fetches chunks that this node lacks from its peers or the object store.
 *
 * A copy is judged by the hash in the replicated state, never by the sender's
 * word. Without an object store, a sound copy is stored here before it is
 * handed to the caller. With an object store, or on a witness, only
 * fetch_to_keep() guarantees that. The bad-chunk list learns each outcome.
 */
#ifndef RAFTFS_STORAGED_DATA_FETCH_H
#define RAFTFS_STORAGED_DATA_FETCH_H

#include <stdint.h>

#include "common/err.h"
#include "storaged/runtime.h"
#include "storaged/disk/hash.h"

#define FETCH_ACTIVE_MAX 256u

struct fetch;

struct fetch_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	const struct members *members;
	struct cluster *cluster;
	struct relay *relay;
	struct putqueue *putqueue;
	struct chunk_gc *chunk_gc;
	struct cache *cache;
	struct downloads *downloads;
	struct bad_chunks *bad_chunks;
	const struct salvage_deps *salvage;
	struct counters *counters;
};

struct fetch *fetch_new(const struct fetch_deps *deps);
void fetch_free(struct fetch *fetch);

/* With OK, `data` is the chunk, borrowed for the call; it is also kept here if
 * the disk allowed that. NOENT means that all peers and the object store say
 * that they have no sound copy. CLOSED means that no reachable source has a
 * sound copy, and some sources cannot be reached. */
typedef void fetch_done(void *ctx, enum rfs_err err, const uint8_t *data,
			uint32_t bytes);

/* Several callers may want the same chunk at a time; it is fetched once. `done`
 * may be NULL, and is never called from inside this call. */
void fetch_chunk(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 fetch_done *done, void *ctx);

/* Like fetch_chunk(), for a reader that waits. If storaged's own connections
 * fail, it also fetches through the raftds (log/relay.h). */
void fetch_for_reader(struct fetch *fetch, uint64_t chunk,
		      const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		      fetch_done *done, void *ctx);

/* Like fetch_chunk(), but does not ask the object store while that is
 * failing. */
void fetch_briefly(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* As fetch_chunk(), for a chunk that belongs on this disk. */
void fetch_to_keep(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* Returns true if the flow window has room for one more fetch_to_keep() that
 * nobody waits for. */
bool fetch_has_room(const struct fetch *fetch);

/* Fetches a chunk that a reader will probably want soon. Returns false if too
 * much is already on its way. */
bool fetch_ahead(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes);

/* Returns true if a peer was asked for the chunk, and the lane to that peer
 * makes progress. */
bool fetch_is_moving(const struct fetch *fetch, uint64_t chunk);

/* Call it inside fetch_done. Returns the block (proto/block.h) in which the
 * data lies, or NULL if the data cannot be held. */
void *fetch_block_of(const struct fetch *fetch, uint64_t chunk);

/* Returns true if the bad-chunk list names the chunk, so that a copy here must
 * not be used. */
bool fetch_distrusts(const struct fetch *fetch, uint64_t chunk);

/* A read has found this node's copy damaged. Counts it and returns true, unless
 * the copy is known as bad or is being fetched. */
bool fetch_count_damage(struct fetch *fetch, uint64_t chunk);

/* Replaces this node's damaged copy, if the state still knows the chunk. */
void fetch_repair(struct fetch *fetch, uint64_t chunk);

/* Returns the number of chunks on their way now, at most FETCH_ACTIVE_MAX.
 * Those that this node may leave to the object store do not count. */
uint32_t fetch_active(const struct fetch *fetch);

#endif
