/* Finds chunks on this disk that no file uses, and hands them to chunk_gc.h for
 * deletion.
 *
 * Such garbage is left by a stop of storaged, a restored state, an overflow of
 * the list of freed chunks, or a disk that hangs.
 *
 * A sweep looks at all chunks, so it begins at once only if that pays: if the
 * disk is full, has few chunks, or has 1/32 more than the files use. Otherwise
 * the sweep waits at least an hour, and until the last sweep is a week old. It
 * keeps only the ids of one pack file or of a few directories in memory.
 *
 * A node that cannot apply the log because its disk is full sweeps again and
 * again. It asks its peers which chunks are garbage (chunk_poll.h).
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

/* is_caught_up says that this node has applied all entries that were committed
 * when its state was opened or restored. Before that, the node knows too
 * little, and treats no chunk as garbage. */
void sweep_set_caught_up(struct sweep *sweep, bool is_caught_up);

/* Call it once a second. */
void sweep_tick(struct sweep *sweep);

/* Returns the number of chunks that sweeps have looked at since the start. */
uint64_t sweep_listed_count(const struct sweep *sweep);

#endif
