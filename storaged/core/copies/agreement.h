/* Decides from digests whether this node's state is that of a majority (E6).
 *
 * Each node keeps the digests of its latest states. Two digests are compared
 * only if they are of the same entry: index, term and stamp. States of two
 * histories differ for another reason, which rule E7 handles.
 *
 * The newest entry for which a majority has one digest decides. A difference
 * that later entries have overwritten is therefore no fault.
 */
#ifndef RAFTFS_STORAGED_CORE_COPIES_AGREEMENT_H
#define RAFTFS_STORAGED_CORE_COPIES_AGREEMENT_H

#include <stdbool.h>
#include <stdint.h>

#define AGREEMENT_DIGESTS_MAX 32u

/* Of the state that has applied exactly the entries up to this one. */
struct digest {
	uint64_t index;
	uint64_t term;
	int64_t ts_ns;
	uint64_t sum;
};

/* Of one node, by rising index. */
struct digests {
	uint32_t count;
	struct digest list[AGREEMENT_DIGESTS_MAX];
};

/* Appends a digest. It replaces those of the same and of later indexes, and the
 * oldest one if the list is full. The empty state (index 0) is not kept. */
void agreement_core_add(struct digests *digests, const struct digest *digest);

/* The members. A set has one bit for each place in `digests`. */
struct agreement_nodes {
	const struct digests *digests; /* empty for a node that gave none */
	uint32_t count;
	uint32_t self;	       /* its place */
	uint64_t agreed_index; /* of earlier verdicts; only later entries count
				*/
	bool (*is_majority)(const void *ctx, uint32_t set);
	const void *ctx;
};

struct agreement_verdict {
	/* The newest entry at which a majority had this node's digest. */
	uint64_t agreed_index;
	/* The newest entry after that at which some node differs; 0: none. */
	uint64_t differing_index;
	uint32_t differing; /* the set of those nodes */
	bool is_outvoted;   /* they are a majority, and have one digest */
};

struct agreement_verdict
agreement_core_judge(const struct agreement_nodes *nodes);

#endif
