/* Decides from digests whether this node has the same state as a majority. A
 * node that differs from a majority stops serving and rebuilds its state (E6).
 *
 * Each node keeps the digests of its latest states. Two digests are compared
 * only if they are of the same entry: index, term and stamp. Nodes whose logs
 * contradict each other also have different states, but raftd handles that case
 * (E7).
 *
 * The newest entry for which a majority has one digest decides. A difference
 * that later entries have overwritten is therefore no fault.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_AGREEMENT_H
#define RAFTFS_STORAGED_CORE_COPIES_AGREEMENT_H

#include <stdbool.h>
#include <stdint.h>

#define AGREEMENT_DIGESTS_MAX 32u

/* The checksum of the state after exactly the entries up to `index`. */
struct digest {
	uint64_t index;
	uint64_t term;
	int64_t ts_ns;
	uint64_t sum;
};

/* The digests of one node, sorted by index. */
struct digests {
	uint32_t count;
	struct digest list[AGREEMENT_DIGESTS_MAX];
};

/* Appends a digest. Digests with the same or a higher index are dropped first.
 * If the list is full, the oldest digest is dropped too. A digest of the empty
 * state (index 0) is not added. */
void agreement_core_add(struct digests *digests, const struct digest *digest);

/* The members. A set of nodes is a bit mask, in which bit i stands for
 * digests[i]. */
struct agreement_nodes {
	/* One list for each node; empty if the node has sent no digest. */
	const struct digests *digests;
	uint32_t count;
	uint32_t self; /* this node's index in `digests` */
	/* The last log index at which a majority has confirmed this node's
	 * state so far. Only later entries are compared. */
	uint64_t agreed_index;
	bool (*is_majority)(const void *ctx, uint32_t set);
	const void *ctx;
};

struct agreement_verdict {
	/* The newest entry at which a majority had this node's digest. */
	uint64_t agreed_index;
	/* The index of the newest log entry at which some node's state differs
	 * from this node's. Only entries after agreed_index count. 0 if there
	 * is no such entry. */
	uint64_t differing_index;
	uint32_t differing; /* bit mask of the nodes that differ */
	/* True if the nodes in `differing` are a majority, and agree with each
	 * other. */
	bool is_outvoted;
};

struct agreement_verdict
agreement_core_judge(const struct agreement_nodes *nodes);

#endif
