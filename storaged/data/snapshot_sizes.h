/* Counts the space that the removal of each snapshot would free
 * (core/snapshot/unshared.h).
 *
 * The node counts when a client asks, in short steps, and keeps the last
 * result. No request waits for a count: the client asks again. While the
 * default retention window changes, the node also counts without being asked,
 * for a fiftieth of its time.
 */
#ifndef RAFTFS_STORAGED_DATA_SNAPSHOT_SIZES_H
#define RAFTFS_STORAGED_DATA_SNAPSHOT_SIZES_H

#include <ev.h>

#include "proto/files.pb-c.h"

struct kv;
struct snapshot_sizes;
struct state;

/* Returns NULL if out of memory. */
struct snapshot_sizes *snapshot_sizes_new(struct ev_loop *loop,
					  struct state *state);
void snapshot_sizes_free(struct snapshot_sizes *sizes); /* may be NULL */

/* Adds the sizes from the last count to an answer of OP_SNAPSHOTS or
 * OP_UNDO_POINTS. If that count is older than the log index from_index, a new
 * count follows. */
void snapshot_sizes_fill(struct snapshot_sizes *sizes, uint64_t from_index,
			 DistributedFs__FileReply *reply);

/* Call it once a second. */
void snapshot_sizes_tick(struct snapshot_sizes *sizes);

/* The space that is taken by the retention window, the recent past states that
 * the cluster keeps. All fields are zero if an administrator has set the
 * window; only the cluster's default is measured. */
struct snapshot_sizes_window {
	/* The size of the data that only the retention window keeps. If the
	 * size is uncertain, this figure is too low rather than too high. */
	uint64_t bytes;
	/* Data that was deleted or overwritten since the last count. */
	uint64_t recent_bytes;
	/* The part of recent_bytes that is not in `bytes`, because it may
	 * belong to a snapshot. */
	uint64_t uncounted_bytes;
	/* The part of `bytes` that lies in chunks that files or snapshots use
	 * too. */
	uint64_t partial_bytes;
	/* How much of the retention window's data had arrived inside log
	 * entries (inline), as of the last count. Such data is always stored in
	 * data_dir. */
	uint64_t inline_bytes;
	/* How much of it waited for its upload, as of the last count. */
	uint64_t unsent_bytes;
};

/* Returns the space that the default retention window takes. That is the result
 * of the last count, corrected by the change of the counters in `kv` since
 * then. */
struct snapshot_sizes_window
snapshot_sizes_of_window(const struct snapshot_sizes *sizes, struct kv *kv);

#endif
