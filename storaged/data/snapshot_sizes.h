/* What the removal of each snapshot would free (core/snapshot/unshared.h).
 *
 * The node counts only when a client asks, in short slices, and keeps the last
 * result. No request waits for a count: the client asks again. While the
 * default window changes, the node also counts by itself, for a fiftieth of the
 * time.
 */
#ifndef RAFTFS_STORAGED_DATA_SNAPSHOT_SIZES_H
#define RAFTFS_STORAGED_DATA_SNAPSHOT_SIZES_H

#include <ev.h>

#include "proto/files.pb-c.h"

struct kv;
struct snapshot_sizes;
struct state;

/* NULL: out of memory. */
struct snapshot_sizes *snapshot_sizes_new(struct ev_loop *loop,
					  struct state *state);
void snapshot_sizes_free(struct snapshot_sizes *sizes); /* may be NULL */

/* Adds the last result to an answer of OP_SNAPSHOTS or OP_UNDO_POINTS. If it is
 * from before this log index, another count follows. */
void snapshot_sizes_fill(struct snapshot_sizes *sizes, uint64_t from_index,
			 DistributedFs__FileReply *reply);

/* Once a second. */
void snapshot_sizes_tick(struct snapshot_sizes *sizes);

/* Zeros if the window is not the default window. */
struct snapshot_sizes_window {
	uint64_t bytes; /* that only this window keeps; in doubt, too few */
	/* Data that was deleted or overwritten since the last count. It belongs
	 * to the window, or to a snapshot. */
	uint64_t uncounted_bytes;
	uint64_t partial_bytes; /* of `bytes`, in chunks that others use too */
	uint64_t inline_bytes;	/* in data_dir, by the last count */
};

/* Brings the last count up to date with the totals of this state. */
struct snapshot_sizes_window
snapshot_sizes_of_window(const struct snapshot_sizes *sizes, struct kv *kv);

#endif
