/* Deletes chunks that no file uses any more, when that is safe.
 *
 * After a restart, the node may go back to an older checkpoint, whose files
 * still use such chunks. So a chunk is deleted only when a checkpoint at or
 * after the log entry that freed it is durable. A damaged state may free chunks
 * that are in use. So a majority of nodes must also have confirmed this node's
 * state at or after that entry (E6b).
 *
 * The list of freed chunks is in memory, and holds CHUNK_GC_MAX chunks. sweep.h
 * finds the chunks that did not fit, or were forgotten in a restart.
 */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_GC_H
#define RAFTFS_STORAGED_DATA_CHUNK_GC_H

#include <stdbool.h>
#include <stdint.h>

#include "storaged/runtime.h"

#define CHUNK_GC_MAX 131072u

struct chunk_gc;
struct kv;
struct lmdbkv;

/* Private to chunk_gc.c. */
struct chunk_gc_list {
	struct freed_chunk *chunks;
	size_t count;
	size_t capacity;
	bool has_overflowed;
};

struct chunk_gc_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
};

struct chunk_gc *chunk_gc_new(const struct chunk_gc_deps *deps);
void chunk_gc_free(struct chunk_gc *gc);

/* Report that the log entry `index` has freed a chunk, or has ended a range of
 * chunk ids that a node was given. These are the handlers for
 * state_events.freed and .expired. */
void chunk_gc_freed(struct chunk_gc *gc, uint64_t chunk, uint64_t index);
void chunk_gc_expired(struct chunk_gc *gc, uint64_t first, uint64_t count,
		      uint64_t index);

/* Call it when a fetch or an upload has stored this chunk. The chunk may have
 * been freed and deleted meanwhile; in that case it is listed for deletion
 * again. */
void chunk_gc_stored(struct chunk_gc *gc, uint64_t chunk);

/* Returns true if the chunk is garbage: the cluster has given out its id, no
 * file uses it, and no log entry can use it any more. */
bool chunk_gc_is_freed(struct kv *kv, uint64_t chunk);

/* Deletes these chunks at once. A majority of nodes must have freed them, in
 * log entries that this node has not applied yet (D18). Does nothing while a
 * reader keeps the chunks of an earlier state (struct chunk_gc_hold).
 * Overwrites the array `chunks`. */
void chunk_gc_delete_now(struct chunk_gc *gc, uint64_t *chunks, size_t count);

/* Reports that a checkpoint at `index` is durable. */
void chunk_gc_checkpoint(struct chunk_gc *gc, uint64_t index);

/* Reports that a majority had the same state as this node at `index`.
 * UINT64_MAX, the initial value, means that no confirmation is needed. */
void chunk_gc_agreed(struct chunk_gc *gc, uint64_t index);

/* Keeps the chunks that the state at an earlier log index uses, for a reader of
 * that state (F13). All other chunks are deleted as usual. The caller owns the
 * memory, and sets the first three fields. */
struct chunk_gc_hold {
	uint64_t index;
	/* the state at `index`; read on the loop's thread */
	struct lmdbkv *env;
	/* True if a backup reads this state. The objects that this state uses
	 * in the object store must then be kept too. */
	bool is_view;

	struct chunk_gc_hold *prev, *next;
	struct chunk_gc_list kept;
};

/* Begins to keep the chunks of the state at hold->index. No chunk that was
 * freed after that index may have been deleted yet. */
void chunk_gc_hold(struct chunk_gc *gc, struct chunk_gc_hold *hold);
/* Stops keeping the chunks for `hold`; they are deleted after the next
 * checkpoint. A zeroed hold is ignored. */
void chunk_gc_release(struct chunk_gc *gc, struct chunk_gc_hold *hold);

bool chunk_gc_is_held(const struct chunk_gc *gc);
/* Returns the oldest log index whose state a backup is reading (a hold with
 * is_view), or UINT64_MAX if there is none. */
uint64_t chunk_gc_held_index(const struct chunk_gc *gc);

/* Returns true if the list of freed chunks is less than half full. */
bool chunk_gc_has_room(const struct chunk_gc *gc);

/* Returns true if a chunk did not fit into the list since the last call. */
bool chunk_gc_take_overflow(struct chunk_gc *gc);

/* Returns the number of chunks that wait for deletion, except those known to be
 * kept by a chunk_gc_hold. */
uint64_t chunk_gc_waiting(const struct chunk_gc *gc);

/* Returns the size of the chunks that wait for deletion. Each chunk file counts
 * with the largest possible size. */
uint64_t chunk_gc_waiting_bytes(const struct chunk_gc *gc);

#endif
