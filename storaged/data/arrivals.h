/* Receives the chunks that peers send (peer/put_lane.h), and stores them.
 *
 * A chunk arrives in slices, and may have to be passed on along a route of
 * nodes (a "cascade"). Each slice goes on to the next node at once, even if
 * this disk is slow or full. The answers of the later nodes return along the
 * same route, each with the hash of that node's copy (STORAGE.md F43).
 */
#ifndef RAFTFS_STORAGED_DATA_ARRIVALS_H
#define RAFTFS_STORAGED_DATA_ARRIVALS_H

#include "proto/links.h"
#include "proto/storage.pb-c.h"
#include "storaged/runtime.h"

struct arrivals;

struct arrivals_deps {
	const struct runtime *rt;
	struct state *state;
	const struct members *members;
	struct cluster *cluster;
	struct putqueue *putqueue;
	struct cache *cache;
	struct spread *spread;
};

/* Returns NULL if out of memory. */
struct arrivals *arrivals_new(const struct arrivals_deps *deps);
/* Call it when no answer of a worker or a peer can come any more. It accepts
 * NULL. */
void arrivals_free(struct arrivals *arrivals);

/* Handles one slice of a chunk from a peer. `slice` must come from
 * frame_unpack(), and is borrowed for the call. */
void arrivals_take(struct arrivals *arrivals, struct inbound *in,
		   const DistributedFs__ChunkPut *slice);

#endif
