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
	/* A witness is a member that normally keeps no file data. It never
	 * counts as a copy, even of chunks that it has (N4). */
	bool is_witness;
	/* True if the node keeps all chunks on its disk, even those that the
	 * object store has. */
	bool keeps_all;
	bool answers;
	bool is_unlinked; /* the leader has no link to it, so it cannot catch up
			   */
	/* True if the node has just reported that it has no database and no
	 * chunks. */
	bool is_empty;
	bool is_working;  /* it is still reading or repairing its chunks */
	bool is_complete; /* it has a sound copy of each chunk not in `bad` */
	/* it lags behind the log, so it does not know all chunks yet */
	bool is_behind;
	/* Chunks that may still be on their way to the node. */
	struct id_spans awaited;
	struct copy_count_list bad;
	/* The chunks of `bad` that no member could supply. */
	struct copy_count_list lost;
};

struct copy_count {
	struct copy_count_node nodes[COPY_COUNT_NODES_MAX];
	uint32_t count;
	/* True if the cluster has an object store, and that store is
	 * unreachable or lost. */
	bool doubts_store;
	/* Returns false for a chunk that is freed, or that the object store
	 * has. */
	bool (*needs_nodes)(void *ctx, uint64_t chunk);
	void *ctx;
};

/* Returns the number of copies that each chunk should have: one on each data
 * node. */
uint32_t copy_count_full(const struct copy_count *copy_count);

/* Returns false only if every data node confirms a copy of every chunk. */
bool copy_count_has_doubts(const struct copy_count *copy_count);

/* Returns true if the node is known to have a sound copy of the chunk. Returns
 * false if the node does not answer, lags behind the log, or has an incomplete
 * list of bad chunks. */
bool copy_count_confirms(const struct copy_count_node *node, uint64_t chunk);

/* Returns the number of confirmed copies of the chunk. A node that does not
 * answer may still have the chunk. So the result is at least 1 until the chunk
 * is known to be lost. */
uint32_t copy_count_of(const struct copy_count *copy_count, uint64_t chunk);

/* Sets chunks[n] to the number of chunks that are in some bad-chunk list and
 * have n copies. */
void copy_count_sum(const struct copy_count *copy_count,
		    uint64_t chunks[COPY_COUNT_NODES_MAX + 1]);

/* Returns true if some node lists the chunk as bad, and only a node that does
 * not answer could still supply it. Returns false for a chunk that is known to
 * be lost. */
bool copy_count_is_unreachable(const struct copy_count *copy_count,
			       uint64_t chunk);
bool copy_count_has_unreachable(const struct copy_count *copy_count);

/* These numbers are sent to the raftfs command, so they must not change. */
enum copy_count_verdict {
	COPY_COUNT_WAIT = 0,
	COPY_COUNT_MAY_LEAVE = 1,
	COPY_COUNT_MUST_STAY = 2
};

struct copy_count_removal {
	enum copy_count_verdict verdict;
	/* How many copies each chunk must have on the remaining voters. It is a
	 * majority of those voters. It is 1 if the leaving node does not
	 * answer, or has no link to the leader. Only nodes that keep file data
	 * count as copies. */
	uint32_t needed_copies;
	uint32_t answer_count; /* other voting data nodes that answer */
	/* How many of the nodes in answer_count know all of their bad chunks.
	 */
	uint32_t complete_count;
	/* Number of chunks with fewer than needed_copies on the remaining
	 * nodes. */
	uint64_t short_count;
	/* Number of chunks with no copy on the remaining nodes. */
	uint64_t last_count;
	/* True if the node must stay because the object store is unreachable or
	 * lost. The leaving node may then have the last copy of the uploaded
	 * data. */
	bool needs_store;
};

struct copy_count_removal
copy_count_judge_removal(const struct copy_count *copy_count, uint32_t leaving);

/* Returns true if the leaving node may have a sound copy of the chunk, and no
 * other voter is known to have one. */
bool copy_count_is_last_copy(const struct copy_count *copy_count,
			     uint32_t leaving, uint64_t chunk);

#endif
