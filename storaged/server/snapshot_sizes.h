/* What the removal of each snapshot would free (core/snapshot/unshared.h).
 *
 * The node counts only when a client asks, in short slices, and keeps the last
 * result. No request waits for a count: the client asks again.
 */
#ifndef RAFTFS_STORAGED_SERVER_SNAPSHOT_SIZES_H
#define RAFTFS_STORAGED_SERVER_SNAPSHOT_SIZES_H

#include <ev.h>

#include "proto/files.pb-c.h"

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

#endif
