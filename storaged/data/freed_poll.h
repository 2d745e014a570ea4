/* Asks the peers which chunks the cluster has freed (D18).
 *
 * A node without room for its next entries never applies the removals that
 * follow them. So it deletes the chunks that a majority reports as freed. Ids
 * are never used again, and no read uses its old state.
 */
#ifndef RAFTFS_STORAGED_DATA_FREED_POLL_H
#define RAFTFS_STORAGED_DATA_FREED_POLL_H

#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

#define FREED_POLL_CHUNKS_MAX 1024u

/* It must stay until the cluster is stopped. */
struct freed_poll {
	const struct runtime *rt;
	struct state *state;
	struct cluster *cluster;
	const struct members *members;
	struct chunk_gc *chunk_gc;

	/* The rest is zero at first. */
	bool is_stuck; /* the disk is full, and the state lags by seconds */
	uint32_t open_count;	/* of answers */
	uint64_t peers_index;	/* the highest that one has applied */
	uint64_t awaited_index; /* that, some seconds ago */
	int64_t awaited_raw_ns;
	size_t chunk_count;
	uint64_t chunks[FREED_POLL_CHUNKS_MAX];
	struct freed_poll_answer {
		struct freed_poll *poll;
		uint32_t node;
		uint8_t is_freed[FREED_POLL_CHUNKS_MAX];
	} answers[CONFIG_NODES_MAX];
};

/* Once a second: updates is_stuck. */
void freed_poll_tick(struct freed_poll *poll, bool disk_full);

/* Asks about these chunks, and deletes the freed ones. False: an earlier
 * question is still open. */
bool freed_poll_ask(struct freed_poll *poll, const uint64_t *chunks,
		    size_t count);

/* For a peer: one byte for each chunk, 1 if this state has freed it. */
void freed_poll_answer(struct state *state, const uint64_t *chunks,
		       size_t count, uint8_t *is_freed);

#endif
