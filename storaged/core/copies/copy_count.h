/* Counts the sound copies of chunks from the bad-chunk lists of all nodes, and
 * decides whether a node may leave (STORAGE.md E3, E4, E11).
 *
 * A bad-chunk list names only the chunks of which its node has no sound copy. A
 * chunk that no bad-chunk list names has a copy on each node whose bad-chunk
 * list is complete. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_COPY_COUNT_H
#define RAFTFS_STORAGED_CORE_COPIES_COPY_COUNT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "storaged/core/copies/id_spans.h"

#define COPY_COUNT_NODES_MAX 9u

/* Chunk ids in ascending order. */
struct copy_count_list {
	const uint64_t *ids;
	size_t count;
};

struct copy_count_node {
	uint32_t id;
	bool is_voter;
	bool is_witness; /* it confirms no copy, whatever it has (N4) */
	bool keeps_all;	 /* also the chunks that the object store has */
	bool answers;
	bool is_unlinked; /* the leader has no link to it, so it cannot catch up
			   */
	bool is_empty;	  /* it has just reported no state and no chunk */
	bool is_working;  /* it is still reading or repairing */
	bool is_complete; /* it has a sound copy of each chunk not in `bad` */
	bool is_behind;	  /* it does not know all chunks yet */
	struct id_spans awaited; /* they may still be on their way to it */
	struct copy_count_list bad;
	struct copy_count_list lost; /* of those: no member could supply them */
};

struct copy_count {
	struct copy_count_node nodes[COPY_COUNT_NODES_MAX];
	uint32_t count;
	bool doubts_store; /* there is one, and it is out of reach or lost */
	/* False for a chunk that is free, or that the object store has. */
	bool (*needs_nodes)(void *ctx, uint64_t chunk);
	void *ctx;
};

/* The copies that each chunk should have: one on each data node. */
uint32_t copy_count_full(const struct copy_count *copy_count);

/* False: all data nodes confirm a copy of each chunk. */
bool copy_count_has_doubts(const struct copy_count *copy_count);

/* A node that is silent, behind or incomplete confirms no copy. */
bool copy_count_confirms(const struct copy_count_node *node, uint64_t chunk);

/* The confirmed copies. Silence is no evidence of a loss either, so the result
 * is at least 1 while some node may have the chunk. */
uint32_t copy_count_of(const struct copy_count *copy_count, uint64_t chunk);

/* chunks[n] becomes the number of listed chunks with n copies. */
void copy_count_sum(const struct copy_count *copy_count,
		    uint64_t chunks[COPY_COUNT_NODES_MAX + 1]);

/* A listed chunk that is not lost, but only a silent node may have it. */
bool copy_count_is_unreachable(const struct copy_count *copy_count,
			       uint64_t chunk);
bool copy_count_has_unreachable(const struct copy_count *copy_count);

/* Values are sent to the command. */
enum copy_count_verdict {
	COPY_COUNT_WAIT = 0,
	COPY_COUNT_MAY_LEAVE = 1,
	COPY_COUNT_MUST_STAY = 2
};

struct copy_count_removal {
	enum copy_count_verdict verdict;
	/* On the other voters: a majority, or 1 if the node does not answer or
	 * is unlinked. Only the data nodes among them count. */
	uint32_t needed_copies;
	uint32_t answer_count;	 /* of those data nodes: they answer */
	uint32_t complete_count; /* of those: with a complete bad-chunk list */
	uint64_t short_count;	 /* listed chunks with fewer copies there */
	uint64_t last_count;	 /* of those: with none */
	bool needs_store; /* the node may have the last copy of stored data */
};

struct copy_count_removal
copy_count_judge_removal(const struct copy_count *copy_count, uint32_t leaving);

/* The node may have a sound copy, and no other voter is known to have one. */
bool copy_count_is_last_copy(const struct copy_count *copy_count,
			     uint32_t leaving, uint64_t chunk);

#endif
