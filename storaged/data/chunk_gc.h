/* Deletes chunks that no file uses any more, when that is safe.
 *
 * A state restored from an older checkpoint may still name them while it
 * catches up: they go when a checkpoint at or past the entry that freed them
 * is durable. A wrong state may free chunks that are in use, so a majority must
 * also have confirmed the state at or past that entry (E6b). The list is in
 * memory, and holds CHUNK_GC_MAX chunks. sweep.h finds those that it has lost.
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

/* As state_events.freed and .expired. */
void chunk_gc_freed(struct chunk_gc *gc, uint64_t chunk, uint64_t index);
void chunk_gc_expired(struct chunk_gc *gc, uint64_t first, uint64_t count,
		      uint64_t index);

/* A fetch or an upload has stored this chunk. The entry that freed it may have
 * been applied meanwhile, and its deletion be over: then it is noted again. */
void chunk_gc_stored(struct chunk_gc *gc, uint64_t chunk);

/* This state has issued the id, and no entry can name it any more. */
bool chunk_gc_is_freed(struct kv *kv, uint64_t chunk);

/* A majority has freed these chunks in later entries (D18). Nothing happens
 * while there is a hold. The list is overwritten. */
void chunk_gc_delete_now(struct chunk_gc *gc, uint64_t *chunks, size_t count);

/* A checkpoint at index is durable. */
void chunk_gc_checkpoint(struct chunk_gc *gc, uint64_t index);

/* A majority had this node's state at index. UINT64_MAX, as at first: no
 * confirmation is needed. */
void chunk_gc_agreed(struct chunk_gc *gc, uint64_t index);

/* A hold keeps the chunks that the state of an earlier index names (F13). All
 * others go as usual. The caller owns the memory, and sets the first three
 * fields. */
struct chunk_gc_hold {
	uint64_t index;
	struct lmdbkv *env; /* that state; read on the loop's thread */
	bool is_view;	    /* it needs the objects of that state too */

	struct chunk_gc_hold *prev, *next;
	struct chunk_gc_list kept;
};

/* No chunk that was freed after hold->index may have been deleted yet. */
void chunk_gc_hold(struct chunk_gc *gc, struct chunk_gc_hold *hold);
/* Its chunks go with the next checkpoint. A zeroed hold is ignored. */
void chunk_gc_release(struct chunk_gc *gc, struct chunk_gc_hold *hold);

bool chunk_gc_is_held(const struct chunk_gc *gc);
/* The lowest index of a view; UINT64_MAX: there is none. */
uint64_t chunk_gc_held_index(const struct chunk_gc *gc);

/* The list is less than half full. */
bool chunk_gc_has_room(const struct chunk_gc *gc);

/* True: a chunk did not fit into the list since the last call. */
bool chunk_gc_take_overflow(struct chunk_gc *gc);

/* Chunks that wait to go, without those that a hold was found to keep. */
uint64_t chunk_gc_waiting(const struct chunk_gc *gc);

/* Their size; a chunk file counts as the largest that there can be. */
uint64_t chunk_gc_waiting_bytes(const struct chunk_gc *gc);

#endif
