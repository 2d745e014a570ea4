/* Asks the peers about chunks, for a node whose disk is full.
 *
 * Such a node gives up small data that it could not write, once a majority
 * without it has that data durably or has freed it (D4).
 *
 * A node without room for its next entries never applies the removals that
 * follow them. So it deletes the chunks that a majority reports as freed (D18).
 * Ids are never used again, and no read uses its old state.
 */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_POLL_H
#define RAFTFS_STORAGED_DATA_CHUNK_POLL_H

#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

#define CHUNK_POLL_CHUNKS_MAX 1024u

/* One byte for each chunk of a question, 1 or 0. */
struct chunk_poll_facts {
	uint8_t is_freed[CHUNK_POLL_CHUNKS_MAX];
	uint8_t is_durable[CHUNK_POLL_CHUNKS_MAX];
};

/* The struct must stay valid until the cluster module is stopped. */
struct chunk_poll {
	const struct runtime *rt;
	struct state *state;
	struct cluster *cluster;
	const struct members *members;
	struct chunk_gc *chunk_gc;
	struct packs *packs;
	struct checkpoint *checkpoint;
	const struct bad_chunks *bad_chunks;

	/* The rest is zero at first. */
	bool is_stuck; /* the disk is full, and the state lags by seconds */
	uint32_t open_count;  /* answers that have not come yet */
	uint64_t peers_index; /* the highest index that a peer has applied */
	/* The value of peers_index at awaited_raw_ns. The node is stuck if it
	 * does not reach this index within some seconds. */
	uint64_t awaited_index;
	int64_t awaited_raw_ns;
	size_t chunk_count;
	uint64_t chunks[CHUNK_POLL_CHUNKS_MAX];
	struct chunk_poll_answer {
		struct chunk_poll *poll;
		uint32_t node;
		struct chunk_poll_facts facts;
	} answers[CONFIG_NODES_MAX];
};

/* Call it once a second. It updates is_stuck, and asks the peers about data
 * that this node could not write. */
void chunk_poll_tick(struct chunk_poll *poll, bool disk_full);

/* Asks about these chunks, and acts on the answers. Returns false if an earlier
 * question is still open. */
bool chunk_poll_ask(struct chunk_poll *poll, const uint64_t *chunks,
		    size_t count);

/* Answers a peer's question. Syncs the packs if that makes more of the chunks
 * durable. */
void chunk_poll_answer(const struct chunk_poll *poll, const uint64_t *chunks,
		       size_t count, struct chunk_poll_facts *facts);

#endif
