/* Finds chunks on this disk that the state does not know, for chunk_gc.h.
 *
 * A stop, a restored base, a full list of freed chunks and a disk that hangs
 * leave such garbage.
 *
 * A sweep looks at all chunks, so it begins at once only if that pays: the disk
 * is full, has few chunks, or has 1/32 more than the state names. Otherwise the
 * sweep waits at least an hour, and until the last sweep is a week old. It
 * keeps only the ids of one pack or of a few directories in memory.
 *
 * A node that is stuck on a full disk sweeps again and again, and lets its
 * peers judge (chunk_poll.h).
 */
#ifndef RAFTFS_STORAGED_DATA_SWEEP_H
#define RAFTFS_STORAGED_DATA_SWEEP_H

#include "storaged/runtime.h"

struct sweep;

struct sweep_deps {
	const struct runtime *rt;
	struct work_pool *pool;
	struct state *state;
	struct packs *packs;
	struct chunks *chunks;
	struct chunk_gc *chunk_gc;
	struct read_barrier *read_barrier;
	struct chunk_poll *poll;
	const bool *disk_full;
};

/* Returns NULL if out of memory. Call sweep_free(), which accepts NULL, after
 * the workers and the read barrier have stopped. */
struct sweep *sweep_new(const struct sweep_deps *deps);
void sweep_free(struct sweep *sweep);

/* is_caught_up says that the state has all that was committed when it was
 * opened or restored. Before that, the state knows too little, and no chunk is
 * judged to be garbage. */
void sweep_set_caught_up(struct sweep *sweep, bool is_caught_up);

/* Call it once a second. */
void sweep_tick(struct sweep *sweep);

/* The chunks that sweeps have listed since the start. */
uint64_t sweep_listed_count(const struct sweep *sweep);

#endif
