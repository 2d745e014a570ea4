/* Fetches chunks that this node lacks from its peers or the object store.
 *
 * A copy is verified by the hash in the replicated state, never by a hash from
 * the sender. Without an object store, a verified copy is written to this disk
 * before the caller gets it. With an object store, or on a witness node, only
 * fetch_to_keep() guarantees that. Each success or failure is reported to the
 * list of bad chunks.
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

/* Reports the end of a fetch. With OK, `data` is the chunk, borrowed for the
 * call; it is also kept on this disk if there was room. NOENT means that all
 * peers and the object store say that they have no intact copy. CLOSED means
 * that no reachable source has an intact copy, and some sources cannot be
 * reached. */
typedef void fetch_done(void *ctx, enum rfs_err err, const uint8_t *data,
			uint32_t bytes);

/* Fetches a chunk, and calls `done`. If several callers want the same chunk at
 * a time, it is fetched once. `done` may be NULL, and is never called from
 * inside this call. */
void fetch_chunk(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 fetch_done *done, void *ctx);

/* Fetches a chunk for which a reader is waiting. Unlike fetch_chunk(), it falls
 * back to the connections between the raftd daemons if storaged's own
 * connections fail (log/relay.h). */
void fetch_for_reader(struct fetch *fetch, uint64_t chunk,
		      const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		      fetch_done *done, void *ctx);

/* Like fetch_chunk(), but does not try the object store while requests to that
 * store are failing. */
void fetch_briefly(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* Like fetch_chunk(), but also writes the chunk to this disk on a node that
 * does not keep every chunk. */
void fetch_to_keep(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* Returns true if few enough bytes are in flight to start one more background
 * fetch_to_keep(). */
bool fetch_has_room(const struct fetch *fetch);

/* Fetches a chunk that a reader will probably want soon. Returns false if too
 * much is already on its way. */
bool fetch_ahead(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes);

/* Returns true if a peer was asked for the chunk, and data is flowing on the
 * connection to that peer. */
bool fetch_is_moving(const struct fetch *fetch, uint64_t chunk);

/* Call it inside fetch_done, to keep the data without copying it. Returns the
 * reference-counted buffer (proto/block.h) that has the data, or NULL if there
 * is none. */
void *fetch_block_of(const struct fetch *fetch, uint64_t chunk);

/* Returns true if the bad-chunk list names the chunk, so that a copy here must
 * not be used. */
bool fetch_distrusts(const struct fetch *fetch, uint64_t chunk);

/* Call it when a read has found this node's copy damaged. Counts the damage and
 * returns true, unless the copy is already known as bad or is being fetched. */
bool fetch_count_damage(struct fetch *fetch, uint64_t chunk);

/* Replaces this node's damaged copy, if the state still knows the chunk. */
void fetch_repair(struct fetch *fetch, uint64_t chunk);

/* Returns the number of chunks that are being fetched, at most
 * FETCH_ACTIVE_MAX. Chunks that this node need not keep, because the object
 * store has them, do not count. */
uint32_t fetch_active(const struct fetch *fetch);

#endif
