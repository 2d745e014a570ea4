/* Fetches chunks that this node lacks from its peers or the object store.
 *
 * A copy is judged by the hash in the replicated state, never by the sender's
 * word. Without an object store, a sound one is stored here before it is handed
 * on. With one, or on a witness, only fetch_to_keep() promises that. The
 * bad-chunk list learns each outcome.
 */
#ifndef RAFTFS_STORAGED_DATA_FETCH_H
#define RAFTFS_STORAGED_DATA_FETCH_H

#include <stdint.h>

#include "common/err.h"
#include "storaged/runtime.h"
#include "storaged/store/hash.h"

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

/* OK: data is the chunk, borrowed for the call (and kept here too, if the disk
 * allowed). NOENT: all peers, and the store, say that they have no sound copy.
 * CLOSED: none that can be reached has, but others cannot. */
typedef void fetch_done(void *ctx, enum rfs_err err, const uint8_t *data,
			uint32_t bytes);

/* Several may want the same chunk at a time; it comes once. done may be NULL.
 * Never called from inside this call. */
void fetch_chunk(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		 fetch_done *done, void *ctx);

/* The same for somebody who waits: also by way of the raftds, when storaged's
 * own connections do not serve. */
void fetch_for_reader(struct fetch *fetch, uint64_t chunk,
		      const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		      fetch_done *done, void *ctx);

/* As fetch_chunk(), but a store that is failing is not asked. */
void fetch_briefly(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* As fetch_chunk(), for a chunk that belongs on this disk. */
void fetch_to_keep(struct fetch *fetch, uint64_t chunk,
		   const uint8_t sha256[HASH_BYTES], uint32_t bytes,
		   fetch_done *done, void *ctx);

/* The window has room for one more fetch_to_keep() that nobody waits for. */
bool fetch_has_room(const struct fetch *fetch);

/* A reader will probably want it soon. False: too much is on its way. */
bool fetch_ahead(struct fetch *fetch, uint64_t chunk,
		 const uint8_t sha256[HASH_BYTES], uint32_t bytes);

/* A peer was asked for the chunk, and its lane makes progress. */
bool fetch_is_moving(const struct fetch *fetch, uint64_t chunk);

/* From inside fetch_done: the block (proto/block.h) that its data lies in.
 * NULL: it cannot be held. */
void *fetch_block_of(const struct fetch *fetch, uint64_t chunk);

/* True: the bad-chunk list names the chunk, so a copy here must not be used. */
bool fetch_distrusts(const struct fetch *fetch, uint64_t chunk);

/* A read has found this node's copy damaged. Counts it and returns true, unless
 * the copy is known as bad or is being fetched. */
bool fetch_count_damage(struct fetch *fetch, uint64_t chunk);

/* The copy here is damaged: replace it, if the state still knows it. */
void fetch_repair(struct fetch *fetch, uint64_t chunk);

/* Chunks on their way now, at most FETCH_ACTIVE_MAX. Those that this node may
 * leave to the object store do not count. */
uint32_t fetch_active(const struct fetch *fetch);

#endif
