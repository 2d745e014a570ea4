/* Lets a node with a full disk make room, by asking its peers about chunks.
 *
 * Such a node keeps small data that it could not write in memory. It drops that
 * data once a majority of the other nodes has it durably, or has freed it (D4).
 *
 * A node without room for its next log entries never applies the removals that
 * follow them. So it deletes the chunks that a majority reports as freed (D18).
 * That is safe, because ids are never used again and no read uses the node's
 * outdated state.
 */
#ifndef RAFTFS_STORAGED_DATA_CHUNK_POLL_H
#define RAFTFS_STORAGED_DATA_CHUNK_POLL_H

#include "storaged/peer/cluster.h"
#include "storaged/peer/members.h"
#include "storaged/runtime.h"

#define CHUNK_POLL_CHUNKS_MAX 1024u

/* A peer's answer: for each chunk that was asked about, whether the peer has
 * freed it, and whether it has it durably. Each byte is 1 or 0. */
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
	/* The disk is full, and this node lags seconds behind the log. */
	bool is_stuck;
	uint32_t open_count;  /* answers that have not come yet */
	uint64_t peers_index; /* the highest index that a peer has applied */
	/* These two detect that the node no longer applies the log. At
	 * awaited_raw_ns, some peer had applied the log up to awaited_index.
	 * This node is stuck if it does not reach that index within some
	 * seconds. */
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

/* Answers a peer's question about these chunks. Syncs the pack files, which
 * hold small chunks, if that makes more of the chunks durable. */
void chunk_poll_answer(const struct chunk_poll *poll, const uint64_t *chunks,
		       size_t count, struct chunk_poll_facts *facts);

#endif
