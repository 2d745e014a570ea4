/* Counts the sound copies of chunks from the ledgers of all nodes, and decides
 * whether a node may leave (SAFETY.md E3, E4).
 *
 * A ledger lists only the chunks of which its node has no sound copy. A chunk
 * that no ledger lists has a copy on each node whose ledger is complete. Pure.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_TALLY_H
#define RAFTFS_STORAGED_CORE_COPIES_TALLY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define TALLY_NODES_MAX 9u

/* Chunk ids in ascending order. */
struct tally_list {
	const uint64_t *ids;
	size_t count;
};

struct tally_node {
	uint32_t id;
	bool is_voter;
	bool answers;
	bool is_working;  /* it is still reading or repairing */
	bool is_complete; /* it has a sound copy of each chunk not in `bad` */
	struct tally_list bad;
	struct tally_list lost; /* of those: no member could supply them */
};

struct tally {
	struct tally_node nodes[TALLY_NODES_MAX];
	uint32_t count;
	/* False for a chunk that is free, or that the object store has. */
	bool (*needs_nodes)(void *ctx, uint64_t chunk);
	void *ctx;
};

/* The copies of a chunk that may be sound. A node that does not answer keeps
 * the benefit of the doubt, unless the chunk is known to be lost. */
uint32_t tally_copies(const struct tally *tally, uint64_t chunk);

/* chunks[n] becomes the number of listed chunks with n copies. */
void tally_count(const struct tally *tally,
		 uint64_t chunks[TALLY_NODES_MAX + 1]);

/* Values are sent to the command. */
enum tally_verdict { TALLY_WAIT = 0, TALLY_MAY_LEAVE = 1, TALLY_MUST_STAY = 2 };

struct tally_removal {
	enum tally_verdict verdict;
	/* On the other voters: a majority, or 1 if the node does not answer. */
	uint32_t needed_copies;
	uint32_t answer_count;	 /* other voters that answer */
	uint32_t complete_count; /* of those: with a complete ledger */
	uint64_t short_count;	 /* listed chunks with fewer copies there */
	uint64_t last_count;	 /* of those: with none */
};

struct tally_removal tally_judge_removal(const struct tally *tally,
					 uint32_t leaving);

/* The node may have a sound copy, and no other voter is known to have one. */
bool tally_is_last_copy(const struct tally *tally, uint32_t leaving,
			uint64_t chunk);

#endif
